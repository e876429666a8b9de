//! The browsers of the tests.

use std::path::PathBuf;

use super::{named_by, on_path};
use crate::Failure;

/// How a Chromium with its driver comes where no Debian package brings them.
pub(super) const BY_HAND: &str = "\
npx --yes @puppeteer/browsers install chrome@stable
    npx --yes @puppeteer/browsers install chromedriver@stable
    export CHROMIUM=… CHROMEDRIVER=…    # the two paths that these print";

/// A Chromium and the driver that speaks to it.
pub(crate) struct Browser {
    pub(crate) program: PathBuf,
    pub(crate) driver: PathBuf,
}

impl Browser {
    /// The first pair on PATH; `CHROMIUM` and `CHROMEDRIVER` name others.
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

/// The first Firefox on PATH; `FIREFOX` names another.
pub(crate) fn firefox() -> Option<PathBuf> {
    named_by("FIREFOX").or_else(|| ["firefox-esr", "firefox"].into_iter().find_map(on_path))
}
