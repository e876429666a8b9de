//! Finds the browsers that the tests use.

use std::fs;
use std::path::{self, PathBuf};

use serde_json::Value;

use super::{named_by, on_path, workspace_root};
use crate::Failure;

/// The commands that install Chromium and its driver on systems without apt.
pub(super) const BY_HAND: &str = "\
npx --yes @puppeteer/browsers install chrome@stable
    npx --yes @puppeteer/browsers install chromedriver@stable
    export CHROMIUM=… CHROMEDRIVER=…    # the paths that the two commands print";

/// The paths of Chromium and its driver.
pub(crate) struct Browser {
    pub(crate) program: PathBuf,
    pub(crate) driver: PathBuf,
}

impl Browser {
    /// Uses `CHROMIUM` and `CHROMEDRIVER` if they are set, and otherwise searches PATH.
    pub(super) fn find() -> Option<Browser> {
        let program = named_by("CHROMIUM").or_else(|| {
            ["chromium", "chromium-browser", "google-chrome"].into_iter().find_map(on_path)
        })?;
        let driver = named_by("CHROMEDRIVER").or_else(|| on_path("chromedriver"))?;
        Some(Browser { program, driver })
    }

    /// Returns the pair that [`super::ensure`] has checked.
    pub(crate) fn installed() -> Result<Browser, Failure> {
        Ok(Browser::find().ok_or("Chromium or its driver is not on PATH")?)
    }

    /// Writes the capabilities that the runner of the wasm tests passes to the driver, and returns their path.
    pub(crate) fn write_capabilities(&self) -> Result<PathBuf, Failure> {
        let folder = workspace_root().join("target");
        fs::create_dir_all(&folder)?;
        let path = folder.join("webdriver.json");
        fs::write(&path, self.capabilities()?.to_string())?;
        Ok(path)
    }

    /// The driver does not read `CHROMIUM`, and finds only a browser in one of the usual places.
    fn capabilities(&self) -> Result<Value, Failure> {
        let options = fs::read(workspace_root().join("crates/dev/wasm-tests/webdriver.json"))?;
        let mut capabilities: Value = serde_json::from_slice(&options)?;
        capabilities["goog:chromeOptions"]["binary"] =
            serde_json::to_value(path::absolute(&self.program)?)?;
        Ok(capabilities)
    }
}

/// Returns `FIREFOX` if it is set, and otherwise searches PATH.
pub(crate) fn firefox() -> Option<PathBuf> {
    named_by("FIREFOX").or_else(|| ["firefox-esr", "firefox"].into_iter().find_map(on_path))
}

/// Returns `WEBKIT_DRIVER` if it is set, and otherwise searches PATH. The driver is useless without `xvfb-run`.
pub(crate) fn webkit_driver() -> Option<PathBuf> {
    on_path("xvfb-run").and(named_by("WEBKIT_DRIVER").or_else(|| on_path("WebKitWebDriver")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capabilities_name_the_browser_and_keep_its_options() {
        let program = "/opt/Google Chrome for Testing";
        let browser = Browser { program: program.into(), driver: PathBuf::new() };
        let options = &browser.capabilities().unwrap()["goog:chromeOptions"];
        assert_eq!(options["binary"], program);
        assert_eq!(options["args"][0], "--headless");
    }
}
