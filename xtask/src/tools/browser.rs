//! Finds the browsers that the tests use.

use std::path::PathBuf;

use super::{named_by, on_path};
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
}

/// Returns `FIREFOX` if it is set, and otherwise searches PATH.
pub(crate) fn firefox() -> Option<PathBuf> {
    named_by("FIREFOX").or_else(|| ["firefox-esr", "firefox"].into_iter().find_map(on_path))
}
