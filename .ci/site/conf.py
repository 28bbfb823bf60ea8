"""Sphinx's settings for the site."""
import os
import sys

from docutils import nodes

sys.path.insert(0, os.path.dirname(__file__))
from pages import TOP

project = "Remora"
extensions = ["myst_parser"]
myst_heading_anchors = 6
highlight_language = "text"
smartquotes = False  # It would turn the hyphens of an option into a dash.
suppress_warnings = ["misc.highlighting_failure"]  # Examples leave out parts by "…".
html_theme = "sphinx_rtd_theme"
html_static_path = html_css_files = ["wide.css"]
html_copy_source = html_show_copyright = html_use_index = False


def link_to_javadoc(app, tree, page):
    for link in tree.findall(nodes.reference):
        if link.get("refuri", "").startswith(TOP):
            link["refuri"] = "../" * page.count("/") + link["refuri"].removeprefix(TOP)


def setup(app):
    app.connect("doctree-resolved", link_to_javadoc)
