#!/usr/bin/env bash
# Starts Chromium without its address bar's hidden popups, which every new window would load.
# Chromium reads only one `--disable-features`, so the names must join Playwright's list.
popups=WebUIOmniboxPopup,WebUIOmniboxAimPopup
exec "${CHROMIUM:-/usr/bin/chromium}" "${@/#--disable-features=/--disable-features=$popups,}"
