"""Types into an interactive bash under a pseudo-terminal. The argument is the path of quorarium."""

import os
import pty
import re
import select
import signal
import subprocess
import sys
import time

QUORARIUM = sys.argv[1]
shell, terminal = pty.fork()
if shell == 0:
    # The tests may run under nohup, or as a background job.
    for number in signal.SIGHUP, signal.SIGTSTP, signal.SIGTTIN, signal.SIGTTOU:
        signal.signal(number, signal.SIG_DFL)
    environment = dict(os.environ, Q=QUORARIUM, TERM='dumb', HISTFILE='/dev/null')
    os.execvpe('bash', ['bash', '--norc', '-i'], environment)
unread = ''


def wait_until(condition, what):
    deadline = time.monotonic() + 30
    while not (result := condition()):
        assert time.monotonic() < deadline, f'no {what} in {unread!r}'
        time.sleep(0.01)
    return result


def enter(keys, pattern):
    """Types keys, and waits until the terminal shows the pattern."""
    global unread
    os.write(terminal, keys.encode())

    def shown():
        global unread
        while select.select([terminal], [], [], 0)[0]:
            unread += os.read(terminal, 4096).decode(errors='replace')
        return re.search(pattern, unread)

    match = wait_until(shown, pattern)
    unread = unread[match.end():]
    return match


def check_background(value):
    enter(f'"$Q" do --port {port} put background {value}\n', r'OK\r\n')
    assert enter('jobs\n', 'Running|Stopped')[0] == 'Running'


def check_foreground(value):
    enter('fg\n', r'--record run.scn\r\n')
    wait_until(lambda: os.tcgetpgrp(terminal) == job, 'job in the foreground')
    enter(f'put foreground {value}\n', r'OK\r\n')


started = enter('"$Q" serve --port 0 --record run.scn &\n', r'\[1\] (\d+)')
job = int(started[1])
try:
    port = enter('', r'(?s)n1 127.0.0.1:(\d+).*ready')[1]
    check_background(1)
    check_foreground(1)
    enter('\x1a', 'Stopped')
    enter('bg\n', r'run.scn &\r\n')
    check_background(2)
    # The value is ESC [ 2 J. A terminal gets it escaped.
    enter(f'"$Q" do --port {port} call KV/Put CgFrEgQbWzJK\n', r'OK\r\n')
    enter(f'"$Q" do --port {port} get k\n', r'k\r\n\\u\{1b\}\[2J\r\n')
    enter('"$Q" run run.scn --export-node n1 --out n1 >/dev/null; "$Q" get n1 k\n', r'k\r\n\\u\{1b\}\[2J\r\n')
    check_foreground(2)
    enter('get k\n', r'k\r\n\\u\{1b\}\[2J\r\n')
except BaseException:
    os.kill(job, signal.SIGKILL)
    raise

# Closing the terminal ends the recording.
os.close(terminal)
os.waitpid(shell, 0)
wait_until(lambda: open('run.scn').read().endswith(' end\n'), 'end line')
replay = subprocess.run([QUORARIUM, 'run', 'run.scn'], capture_output=True, text=True, check=True)
assert 'operations: 7 acknowledged' in replay.stdout, replay.stdout
