//! The programs that work on files: `ls`, `find`, `cp`, `mv`, `rm` and `mkdir`, with the messages of GNU coreutils.

use shell::{Call, Options, Output};
use sim::host::{FileInfo, absolute, below};
use sim::path::parent;
use sim::scenario::HostAction;

use crate::host::{Failure, Host};

const MISSING: &str = "No such file or directory";

impl Host<'_> {
    /// Returns what a path is, among the host's files and the text files.
    pub(crate) fn info(&self, path: &str) -> Option<FileInfo> {
        let text = || {
            self.session
                .texts
                .read(self.world(), path)
                .ok()
                .map(|text| FileInfo::File(text.len() as u64))
        };
        if path.is_empty() {
            None
        } else {
            self.world().files().info(&absolute(path)).or_else(text)
        }
    }

    pub(crate) fn is_directory(&self, path: &str) -> bool {
        self.info(path) == Some(FileInfo::Directory)
    }

    /// Returns the absolute paths at and below a path, sorted.
    fn walk(&self, path: &str) -> Vec<String> {
        let root = absolute(path);
        let texts = self.session.texts.paths().filter(|text| below(text, &root).is_some());
        let mut paths: Vec<String> =
            texts.map(str::to_owned).chain(self.world().files().walk(&root)).collect();
        ordered::sort_by(&mut paths, Ord::cmp);
        paths
    }

    pub(crate) fn names_in(&self, folder: &str) -> Vec<String> {
        let root = absolute(folder);
        let inside =
            self.walk(folder).into_iter().filter(|path| *path != root && parent(path) == root);
        inside.map(|path| name(&path).to_owned()).collect()
    }
}

fn name(path: &str) -> &str {
    path.trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// Parses the options of a program that needs this many operands.
fn options(call: &Call<'_>, known: &str, operands: usize) -> Result<Options, Failure> {
    let options = Options::parse(call.name, call.arguments, known).map_err(Failure::Lacks)?;
    if options.operands.len() < operands {
        Err(format!("{}: missing operand", call.name).into())
    } else {
        Ok(options)
    }
}

pub(crate) fn list(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let options = options(call, "1Aadhl", 0)?;
    let paths =
        if options.operands.is_empty() { vec![".".to_owned()] } else { options.operands.clone() };
    let is_on_one_line =
        host.session.is_interactive && matches!(call.sinks[0], shell::Sink::Terminal(_));
    let separator =
        if is_on_one_line && !options.has('1') && !options.has('l') { "  " } else { "\n" };
    let entry = |path: &str, name: &str| match host.info(path).filter(|_| options.has('l')) {
        None => name.to_owned(),
        Some(FileInfo::Directory) => format!("drwx------ {:>9} {name}", 4096),
        Some(FileInfo::File(len)) if options.has('h') => {
            format!("-rw------- {:>9} {name}", etcd_output::readable_size(len))
        }
        Some(FileInfo::File(len)) => format!("-rw------- {len:>9} {name}"),
    };
    for path in &paths {
        if host.info(path).is_none() {
            output.fail(2, &format!("ls: cannot access '{path}': {MISSING}"));
        } else if options.has('d') || !host.is_directory(path) {
            output.line(&entry(path, path));
        } else {
            if paths.len() > 1 {
                output.line(&format!("{path}:"));
            }
            let entries: Vec<String> = host
                .names_in(path)
                .iter()
                .map(|name| entry(&format!("{path}/{name}"), name))
                .collect();
            if !entries.is_empty() {
                output.line(&entries.join(separator));
            }
        }
    }
    Ok(())
}

pub(crate) fn find(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let words: Vec<&str> = call.arguments.iter().map(String::as_str).collect();
    let (root, wants_directories) = match words[..] {
        [] => (".", None),
        [root] => (root, None),
        [root, "-type", kind @ ("f" | "d")] => (root, Some(kind == "d")),
        _ => {
            return Err(Failure::Lacks(
                "find: only `find [PATH] [-type f|d]` is available here".to_owned(),
            ));
        }
    };
    host.info(root).ok_or_else(|| format!("find: '{root}': {MISSING}"))?;
    for path in host
        .walk(root)
        .iter()
        .filter(|path| wants_directories.is_none_or(|wanted| wanted == host.is_directory(path)))
    {
        output.line(&format!(
            "{}{}",
            root.trim_end_matches('/'),
            below(path, &absolute(root)).unwrap_or_default()
        ));
    }
    Ok(())
}

/// Returns each source of `cp` or `mv` with its new path.
fn targets(
    host: &Host<'_>,
    call: &Call<'_>,
    options: &Options,
) -> Result<Vec<(String, String)>, String> {
    let (target, sources) = options.operands.split_last().expect("there are two operands");
    let is_folder = host.is_directory(target);
    if sources.len() > 1 && !is_folder {
        return Err(format!("{}: target '{target}': Not a directory", call.name));
    }
    let pair = |source: &String| {
        let info = host
            .info(source)
            .ok_or_else(|| format!("{}: cannot stat '{source}': {MISSING}", call.name))?;
        let to = if is_folder {
            format!("{}/{}", target.trim_end_matches('/'), name(source))
        } else {
            target.clone()
        };
        let is_text = |path| host.session.texts.has(path);
        match host.info(&to) {
            _ if absolute(source) == absolute(&to) => {
                Err(format!("{}: '{source}' and '{to}' are the same file", call.name))
            }
            Some(old)
                if (old == FileInfo::Directory) != (info == FileInfo::Directory)
                    || is_text(source) != is_text(&to) =>
            {
                Err(format!(
                    "{}: cannot overwrite '{to}' with '{source}', which is another kind of file",
                    call.name
                ))
            }
            None if !host.is_directory(parent(&absolute(&to))) => {
                Err(format!("{}: cannot create '{to}': {MISSING}", call.name))
            }
            _ => Ok((source.clone(), to)),
        }
    };
    sources.iter().map(pair).collect()
}

pub(crate) fn copy(host: &mut Host<'_>, call: &Call<'_>, _: &mut Output) -> Result<(), Failure> {
    let options = options(call, "Rafpr", 2)?;
    for (from, to) in targets(host, call, &options)? {
        let failed = |why| format!("cp: cannot copy '{from}' to '{to}': {why}");
        if host.is_directory(&from) && !"Rar".chars().any(|letter| options.has(letter)) {
            return Err(format!("cp: -r not specified; omitting directory '{from}'").into());
        }
        if !host.session.texts.has(&from) {
            host.act(HostAction::Copy(from.clone(), to.clone())).map_err(failed)?;
        }
        let (session, world) = host.parts();
        session.texts.copy(world, &absolute(&from), &absolute(&to)).map_err(failed)?;
    }
    Ok(())
}

pub(crate) fn rename(host: &mut Host<'_>, call: &Call<'_>, _: &mut Output) -> Result<(), Failure> {
    for (from, to) in targets(host, call, &options(call, "f", 2)?)? {
        if !host.session.texts.has(&from) {
            let moved = host.act(HostAction::Move(from.clone(), to.clone()));
            moved.map_err(|why| format!("mv: cannot move '{from}' to '{to}': {why}"))?;
        }
        host.session.texts.rename(&absolute(&from), &absolute(&to));
    }
    Ok(())
}

pub(crate) fn remove(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let options = options(call, "Rfr", 1)?;
    for path in &options.operands {
        let removed = match host.info(path) {
            None if options.has('f') => Ok(()),
            None => Err(MISSING.to_owned()),
            Some(FileInfo::Directory) if !options.has('r') && !options.has('R') => {
                Err("Is a directory".to_owned())
            }
            Some(_) if matches!(name(path), "" | "." | "..") => Err("Invalid argument".to_owned()),
            Some(_) if host.session.texts.has(path) => Ok(()),
            Some(_) => host.act(HostAction::Remove(path.clone())),
        };
        match removed {
            Ok(()) if path.is_empty() => {}
            Ok(()) => host.session.texts.remove(&absolute(path)),
            Err(why) => output.fail(1, &format!("rm: cannot remove '{path}': {why}")),
        }
    }
    Ok(())
}

pub(crate) fn make_directory(
    host: &mut Host<'_>,
    call: &Call<'_>,
    _: &mut Output,
) -> Result<(), Failure> {
    let options = options(call, "p", 1)?;
    for path in &options.operands {
        let made = match host.info(path) {
            Some(FileInfo::Directory) if options.has('p') => Ok(()),
            Some(_) => Err("File exists".to_owned()),
            None if !options.has('p') && !host.is_directory(parent(&absolute(path))) => {
                Err(MISSING.to_owned())
            }
            None => host.act(HostAction::MakeDirectory(path.clone())),
        };
        made.map_err(|why| format!("mkdir: cannot create directory '{path}': {why}"))?;
    }
    Ok(())
}
