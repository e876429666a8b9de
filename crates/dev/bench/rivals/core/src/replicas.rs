//! Runs the same requests on three of our replicas and on three raft-rs nodes. Both exchange encoded messages. raft-rs
//! has `MemStorage` and `batch_append`, but no WAL, snapshots or state machine.

use protobuf::Message as _;
use quorarium_core::{Change, Disk, Error, Replica, ReplicaConfig, StateMachine, Store};
use raft_rs::Config;
use raft_rs::eraftpb::Message;

use crate::member::Member;
use crate::{ROUNDS, VALUE, key, median, timed};

const IDS: [u64; 3] = [1, 2, 3];
const REQUESTS: usize = 64_000;

/// A command, or `None` for a linearizable read.
type Request = Option<Vec<u8>>;

/// Three members, of which the first leads.
trait Group {
    fn request(&mut self, request: &Request);
    /// Delivers messages until there are none. Returns the number of requests that have ended.
    fn settle(&mut self) -> usize;
}

pub(crate) fn print() {
    let counts = vec![Some(VALUE.to_vec()); REQUESTS];
    // The key and the encoding make it 100 bytes.
    let put = |at| Some(Store::write_command(&[Change::put(key(at), &VALUE[..78])]));
    let puts: Vec<Request> = (0..REQUESTS).map(put).collect();
    println!(
        "\n| Requests per CPU second, and our time's ratio to raft-rs's | Singly | In batches of 64 |"
    );
    println!("|---|---:|---:|");
    print_row("Commands to a counter", &counts, |_| Counter(0));
    print_row("Puts of new keys to a `Store`", &puts, |disk| Store::open(disk, "/db").unwrap());
    print_row("Linearizable reads", &vec![None; REQUESTS], |_| Counter(0));
}

fn print_row<M: StateMachine>(name: &str, requests: &[Request], open: fn(&mut Disk) -> M) {
    let cells = [1, 64].map(|batch| {
        let rounds = [(); ROUNDS].map(|()| {
            [measure(Ours::new(open), requests, batch), measure(RaftRs::new(), requests, batch)]
        });
        let rate = REQUESTS as f64 * 1e9 / median(rounds.iter().map(|[ours, _]| *ours));
        format!("{rate:.0}, {:.2}", median(rounds.iter().map(|[ours, theirs]| ours / theirs)))
    });
    println!("| {name} | {} |", cells.join(" | "));
}

fn measure(mut group: impl Group, requests: &[Request], batch: usize) -> f64 {
    let ((), time) = timed(|| {
        for batch in requests.chunks(batch) {
            batch.iter().for_each(|request| group.request(request));
            assert_eq!(group.settle(), batch.len());
        }
    });
    time
}

struct Counter(u64);

impl StateMachine for Counter {
    type Response = u64;

    fn apply(&mut self, _: &mut Disk, _: u64, _: &[u8]) -> Result<u64, Error> {
        self.0 += 1;
        Ok(self.0)
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.to_le_bytes().to_vec()
    }

    fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        self.0 = u64::from_le_bytes(snapshot.try_into().unwrap());
        Ok(())
    }
}

/// Each replica with its disk, and whether it has had an input since its last `work`.
struct Ours<M: StateMachine>([(Replica<M>, Disk, bool); 3]);

impl<M: StateMachine> Ours<M> {
    fn new(open: fn(&mut Disk) -> M) -> Self {
        let mut group = Ours(IDS.map(|id| {
            let mut disk = Disk::new();
            let machine = open(&mut disk);
            let config = ReplicaConfig::new(id, &IDS);
            if id == IDS[0] {
                Replica::found(&mut disk, "/log", &config, &machine).unwrap();
            }
            (Replica::open(&mut disk, "/log", &config, machine).unwrap(), disk, true)
        }));
        for _ in 0..25 {
            group.first().tick().unwrap();
            group.settle();
        }
        group
    }

    fn first(&mut self) -> &mut Replica<M> {
        let (replica, _, is_awake) = &mut self.0[0];
        *is_awake = true;
        replica
    }
}

impl<M: StateMachine> Group for Ours<M> {
    fn request(&mut self, request: &Request) {
        match request {
            Some(command) => self.first().propose(command).unwrap(),
            None => self.first().read().unwrap(),
        };
    }

    fn settle(&mut self) -> usize {
        let mut ended = 0;
        let mut wire = Vec::new();
        loop {
            for (replica, disk, is_awake) in &mut self.0 {
                if std::mem::take(is_awake) {
                    let output = replica.work(disk).unwrap();
                    ended += output.events.len();
                    wire.extend(output.messages);
                }
            }
            if wire.is_empty() {
                return ended;
            }
            for (to, bytes) in wire.drain(..) {
                let (replica, _, is_awake) = &mut self.0[to as usize - 1];
                replica.receive(&bytes).unwrap();
                *is_awake = true;
            }
        }
    }
}

struct RaftRs {
    members: [Member; 3],
    reads: u64,
}

impl RaftRs {
    fn new() -> Self {
        let members = IDS.map(|id| {
            let config =
                Config { id, max_size_per_msg: 1 << 20, batch_append: true, ..Config::default() };
            Member::new(&config, &IDS)
        });
        let mut group = RaftRs { members, reads: 0 };
        group.members[0].node.campaign().unwrap();
        group.settle();
        group
    }
}

impl Group for RaftRs {
    fn request(&mut self, request: &Request) {
        let leader = &mut self.members[0];
        leader.is_awake = true;
        if let Some(command) = request {
            return leader.node.propose(Vec::new(), command.clone()).unwrap();
        }
        self.reads += 1;
        leader.node.read_index(self.reads.to_be_bytes().to_vec());
    }

    fn settle(&mut self) -> usize {
        let applied = self.members[0].applied;
        let mut reads = 0;
        let mut wire = Vec::new();
        loop {
            for member in &mut self.members {
                if std::mem::take(&mut member.is_awake) {
                    reads += member.work(&mut wire);
                }
            }
            if wire.is_empty() {
                self.members.iter().for_each(Member::compact);
                return reads + (self.members[0].applied - applied) as usize;
            }
            for message in wire.drain(..) {
                let bytes = message.write_to_bytes().unwrap();
                let member = &mut self.members[message.to as usize - 1];
                member.node.step(Message::parse_from_bytes(&bytes).unwrap()).unwrap();
                member.is_awake = true;
            }
        }
    }
}
