//! Holds the web app's files in memory. They come from the site archive that `cargo xtask dist` builds.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::failure::Failure;

/// The embedded site archive. Empty if the CLI was built without the web app.
const BUILT_IN: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/site.tar.gz"));
const INDEX: &str = "index.html";

/// The site's files, by path relative to `index.html`.
#[derive(Debug)]
pub(super) struct Site {
    files: BTreeMap<String, Vec<u8>>,
    /// The content security policy from `index.html`.
    policy: Option<String>,
}

/// A file's content and response headers.
#[derive(Debug, PartialEq)]
pub(super) struct Served<'a> {
    pub(super) bytes: &'a [u8],
    /// The same content in Brotli, if the site has it.
    pub(super) brotli: Option<&'a [u8]>,
    pub(super) content_type: &'static str,
    pub(super) caching: &'static str,
}

impl Site {
    /// Loads the embedded web app.
    pub(super) fn built_in() -> Result<Site, Failure> {
        if BUILT_IN.is_empty() {
            return Err(Failure::Usage(
                "this binary was built without the web app. Use a release binary, install \
                 with `--features web-app`, or pass a site archive with --site ARCHIVE"
                    .to_owned(),
            ));
        }
        Site::unpack("the embedded web app", BUILT_IN)
    }

    /// Loads the web app from an archive file.
    pub(super) fn read(path: &Path) -> Result<Site, Failure> {
        let bytes = fs::read(path).map_err(|error| Failure::Read { path: path.into(), error })?;
        Site::unpack(&path.display().to_string(), &bytes)
    }

    fn unpack(name: &str, bytes: &[u8]) -> Result<Site, Failure> {
        let files = archive::read(name, bytes)?;
        let paths = files.iter().map(|file| file.path.as_str());
        let folders = paths.filter_map(|path| path.strip_suffix(INDEX));
        let Some(folder) = folders.min_by_key(|folder| folder.len()).map(str::to_owned) else {
            return Err(Failure::Usage(format!("{name}: not a site archive: {INDEX} is missing")));
        };
        let mut site = Site { files: BTreeMap::new(), policy: None };
        for file in files {
            let Some(path) = file.path.strip_prefix(&folder) else { continue };
            let bytes = file
                .range(0, file.len())
                .map_err(|error| Failure::Usage(format!("{name}: cannot read {path}: {error}")))?;
            let is_document = content_type(path).starts_with("text/html");
            let bytes = if is_document { without_service_worker(&bytes) } else { bytes.to_vec() };
            site.files.insert(path.to_owned(), bytes);
        }
        site.policy = policy_of(&String::from_utf8_lossy(&site.files[INDEX]));
        Ok(site)
    }

    /// Returns the file at `path`. A folder's path, which is empty or ends in a slash, means its `index.html`.
    pub(super) fn file(&self, path: &str) -> Option<Served<'_>> {
        let index = if path.is_empty() || path.ends_with('/') { INDEX } else { "" };
        let path = format!("{path}{index}");
        let bytes = self.files.get(&path)?;
        // Every file except the HTML pages has a content hash in its name, so it can be cached forever.
        let content_type = content_type(&path);
        let is_document = content_type.starts_with("text/html");
        let caching = if is_document { "no-cache" } else { "max-age=31536000, immutable" };
        let brotli = self.files.get(&format!("{path}.br")).map(Vec::as_slice);
        Some(Served { bytes, brotli, content_type, caching })
    }

    pub(super) fn policy(&self) -> Option<&str> {
        self.policy.as_deref()
    }
}

/// Removes the element that names the service worker. A local server needs no network, and the service worker would
/// still answer at this port after `lab` has ended.
fn without_service_worker(page: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(page);
    let Some((before, rest)) = text.split_once(r#"<meta name="service-worker""#) else {
        return page.to_vec();
    };
    let after = rest.split_once('>').map_or("", |(_, after)| after);
    [before, after].concat().into_bytes()
}

/// Extracts the policy from `<meta http-equiv="Content-Security-Policy">`.
fn policy_of(page: &str) -> Option<String> {
    let (_, rest) = page.split_once("http-equiv=\"Content-Security-Policy\"")?;
    let (_, rest) = rest.split_once("content=\"")?;
    let (policy, _) = rest.split_once('"')?;
    // An archive from `--site` may contain characters that are not valid in a header.
    policy.bytes().all(|byte| matches!(byte, b' '..=b'~')).then(|| policy.to_owned())
}

fn content_type(path: &str) -> &'static str {
    match path.rsplit_once('.').map(|(_, extension)| extension) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("wasm") => "application/wasm",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("woff2") => "font/woff2",
        Some("gif") => "image/gif",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str =
        r#"<meta http-equiv="Content-Security-Policy" content="default-src 'none'">"#;

    fn archive(files: &[(&str, &str)]) -> Vec<u8> {
        let mut archive = tar::Builder::new(Vec::new());
        for (path, text) in files {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o644);
            archive.append_data(&mut header, path, text.as_bytes()).unwrap();
        }
        archive.into_inner().unwrap()
    }

    #[test]
    fn a_site_is_served_from_the_folder_of_its_page_with_the_pages_own_policy() {
        let archive = archive(&[("quorarium/index.html", PAGE), ("quorarium/a-12.wasm", "code")]);
        let site = Site::unpack("site.tar", &archive).unwrap();
        assert_eq!(site.policy(), Some("default-src 'none'"));
        let page = site.file("").unwrap();
        assert_eq!((page.bytes, page.caching), (PAGE.as_bytes(), "no-cache"));
        let code = site.file("a-12.wasm").unwrap();
        assert_eq!((code.bytes, code.content_type), (&b"code"[..], "application/wasm"));
        assert_eq!(site.file("quorarium/index.html"), None);
    }

    #[test]
    fn lab_serves_the_index_page_of_a_folder() {
        let archive = archive(&[("q/docs/index.html", "manual"), ("q/index.html", PAGE)]);
        let site = Site::unpack("site.tar", &archive).unwrap();
        let page = site.file("docs/").unwrap();
        assert_eq!((page.bytes, page.caching), (&b"manual"[..], "no-cache"));
        // Without the slash, the page's relative links would break.
        assert_eq!((site.file("docs"), site.file("other/")), (None, None));
    }

    #[test]
    fn no_document_of_lab_names_a_service_worker() {
        let page = r#"<head><meta name="service-worker" content="service-worker-1.js"></head>"#;
        let archive = archive(&[("q/index.html", page), ("q/zh-CN.html", page)]);
        let site = Site::unpack("site.tar", &archive).unwrap();
        for path in ["", "zh-CN.html"] {
            assert_eq!(site.file(path).unwrap().bytes, b"<head></head>");
        }
    }

    #[test]
    fn an_archive_without_a_page_is_refused_by_its_name() {
        let failure = Site::unpack("backup.tar", &archive(&[("member/wal/0.wal", "")]));
        let said = failure.unwrap_err().to_string();
        assert!(said.starts_with("backup.tar: not a site archive: index.html"), "{said}");
    }
}
