//! Request types, with the numbers and names from `ZooDefs.OpCode`.

/// The request consumes a zxid, even if it fails.
const WRITE: u8 = 1;
/// The request's record starts with a path.
const PATH: u8 = 2;

macro_rules! opcodes {
    ($($opcode:ident = $number:literal, $name:literal, $traits:expr;)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum OpCode {
            $($opcode = $number,)*
        }

        impl OpCode {
            pub(super) fn from_number(number: i32) -> Option<OpCode> {
                [$(OpCode::$opcode,)*].into_iter().find(|opcode| *opcode as i32 == number)
            }

            fn row(self) -> (&'static str, u8) {
                match self { $(OpCode::$opcode => ($name, $traits),)* }
            }
        }
    };
}

opcodes! {
    Create = 1, "create", WRITE | PATH;
    Delete = 2, "delete", WRITE | PATH;
    Exists = 3, "exists", PATH;
    GetData = 4, "getData", PATH;
    SetData = 5, "setData", WRITE | PATH;
    GetAcl = 6, "getACL", PATH;
    SetAcl = 7, "setACL", WRITE | PATH;
    GetChildren = 8, "getChildren", PATH;
    Sync = 9, "sync", PATH;
    Ping = 11, "ping", 0;
    GetChildren2 = 12, "getChildren2", PATH;
    Check = 13, "check", PATH;
    Multi = 14, "multi", WRITE;
    Create2 = 15, "create2", WRITE | PATH;
    Reconfig = 16, "reconfig", WRITE;
    CheckWatches = 17, "checkWatches", PATH;
    RemoveWatches = 18, "removeWatches", PATH;
    CreateContainer = 19, "createContainer", WRITE | PATH;
    DeleteContainer = 20, "deleteContainer", WRITE;
    CreateTtl = 21, "createTTL", WRITE | PATH;
    MultiRead = 22, "multiRead", 0;
    Auth = 100, "auth", 0;
    SetWatches = 101, "setWatches", 0;
    GetEphemerals = 103, "getEphemerals", PATH;
    GetAllChildrenNumber = 104, "getAllChildrenNumber", PATH;
    SetWatches2 = 105, "setWatches2", 0;
    AddWatch = 106, "addWatch", PATH;
    WhoAmI = 107, "whoAmI", 0;
    CloseSession = -11, "closeSession", WRITE;
}

impl OpCode {
    pub(super) fn name(self) -> &'static str {
        self.row().0
    }

    pub(super) fn is_write(self) -> bool {
        self.row().1 & WRITE != 0
    }

    pub(super) fn has_path(self) -> bool {
        self.row().1 & PATH != 0
    }
}
