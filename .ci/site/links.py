"""Finds links to files and anchors that a folder of HTML pages lacks. Links to other hosts are not followed."""
import os
from html.parser import HTMLParser
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    def __init__(self, file):
        super().__init__()
        self.anchors, self.links = {""}, set()
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attributes):
        self.anchors.update(value for name, value in attributes if name == "id")
        self.links.update(value for name, value in attributes if name in ("href", "src"))


def dead(site):
    """Yields each dead link with its page."""
    files = {str(file) for file in site.rglob("*") if file.is_file()}
    pages = {str(file): Page(file) for file in sorted(site.rglob("*.html"))}
    for name, page in pages.items():
        for link in sorted(page.links):
            scheme, _, path, _, anchor = urlsplit(link)
            file = os.path.normpath(os.path.join(os.path.dirname(name), unquote(path))) if path else name
            if not scheme and not (unquote(anchor) in pages[file].anchors if file in pages else file in files):
                yield name, link
