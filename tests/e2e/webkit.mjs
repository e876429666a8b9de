// Drives WebKitGTK, which has Safari's engine, for browsers.mjs. It has no headless mode, so it gets a virtual display.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { PATIENCE_MS, SCREEN, until } from "./harness.mjs";

const DRIVER = process.env.WEBKIT_DRIVER ?? "/usr/bin/WebKitWebDriver";
const ENTER = "\uE007";

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/** Sends a WebDriver command. */
async function command(url, body, method = body ? "POST" : "GET") {
  const response = await fetch(url, { method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(PATIENCE_MS) });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`${url}: ${value.error}: ${value.message}`);
  return value;
}

async function open(session) {
  const { handle } = await command(`${session.url}/window/new`, { type: "window" });
  const send = async (path, body, method) => {
    if (session.handle !== handle) await command(`${session.url}/window`, { handle });
    session.handle = handle;
    return command(`${session.url}/${path}`, body, method);
  };
  const type = async (selector, text) => {
    const [id] = Object.values(await send("element", { using: "css selector", value: selector }));
    await send(`element/${id}/value`, { text: text.replaceAll("\n", ENTER) });
  };
  const press = [{ type: "pointerDown", button: 0 }, { type: "pointerUp", button: 0 }];
  await send("window/rect", SCREEN.viewport);
  return {
    evaluate: (work, ...args) => send("execute/sync", { script: `return (${work})(...arguments)`, args }),
    goto: (url) => send("url", { url }),
    reload: () => send("refresh", {}),
    clickAt: (x, y) => send("actions", { actions: [{ type: "pointer", id: "mouse", actions: [{ type: "pointerMove", x, y }, ...press] }] }),
    type,
    upload: type,
    resize: (size) => send("window/rect", size),
    screenshot: async () => Buffer.from(await send("screenshot"), "base64"),
    front: () => send("window"),
    async close() {
      // A new window needs a current one.
      [session.handle] = await send("window", undefined, "DELETE");
      await command(`${session.url}/window`, { handle: session.handle });
    },
  };
}

export const webkit = {
  name: "WebKit",
  isInstalled: existsSync(DRIVER),
  async start(env) {
    const port = await freePort();
    const words = ["-a", "-s", "-screen 0 1400x1000x24", DRIVER, `--port=${port}`];
    // The display, the driver and the browser form one process group.
    const group = spawn("xvfb-run", words, { env, detached: true, stdio: "ignore" });
    const close = () => process.kill(-group.pid);
    try {
      await until("WebKit's driver", () => command(`http://127.0.0.1:${port}/status`).catch(() => false));
      const { sessionId } = await command(`http://127.0.0.1:${port}/session`, { capabilities: { alwaysMatch: {} } });
      const session = { url: `http://127.0.0.1:${port}/session/${sessionId}` };
      return { open: () => open(session), close };
    } catch (error) {
      close();
      throw error;
    }
  },
};
