"""Runs tests in headless Chromium. Needs chromium, chromium-driver and python3-selenium."""
import os
import pathlib
import shutil
import sys

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service

ROOT = pathlib.Path(__file__).resolve().parents[2]
OUT = ROOT / "target/browser"


def start():
    OUT.mkdir(parents=True, exist_ok=True)
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    flags = "headless disable-gpu disable-background-networking disable-component-update window-size=1400,900"
    for flag in flags.split() + ["no-sandbox"] * (os.geteuid() == 0):
        options.add_argument("--" + flag)
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


def run(browser, *tests):
    """Prints each test's result, leaves its screenshot in OUT, and exits."""
    failures = 0
    for test in tests:
        try:
            test()
            broken = "return [...document.images].filter(image => !image.naturalWidth).map(image => image.alt)"
            errors = browser.execute_script(broken)
            errors += [line for line in browser.get_log("browser") if "favicon.ico" not in line["message"]]
            assert not errors, errors
            print("passed", test.__name__)
        except (AssertionError, WebDriverException) as wrong:
            failures += 1
            print("FAILED", test.__name__, wrong)
        browser.save_screenshot(str(OUT / f"{test.__name__}.png"))
    sys.exit(1 if failures else 0)
