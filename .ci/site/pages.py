"""Copies the repository's Markdown for Sphinx, which needs a table of contents and cannot link to source files.

A link to the source of a public type or package leads to its Javadoc. Any other linked file or folder gets a page.
"""
import os
import re
import shutil
from pathlib import Path

HOME = Path("README.md")
INDEX = Path("docs/README.md")

# conf.py replaces this by the way to the top of the site. Sphinx would take a relative link for one of its pages.
TOP = "https://top.invalid/"

# Code matches first, so that a link within it stays text.
LINK = re.compile(r"^ *```.*?^ *```|`[^`]*`|\]\((?![a-z]+:)([^)\s#]*)(#[^)\s]*)?\)", re.M | re.S)


def text_of(path):
    if path.is_dir():
        entries = sorted(each.name for each in path.iterdir() if each.name != "target")
        return f"# {path}\n\n" + "".join(f"- [{name}]({path.name}/{name})\n" for name in entries)
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".md":
        return text
    language = path.suffix[1:] if path.suffix in (".java", ".xml", ".py") else "text"
    return f"# {path.name}\n\n`{path}`\n\n````{language}\n{text}\n````\n"


def page_of(path):
    return Path("index.md") if path == HOME else path if path.suffix == ".md" else Path(f"{path}.md")


def target_of(page, link):
    target = Path(os.path.normpath(page.parent / link)) if link else page
    return target / HOME if (target / HOME).exists() else target


def javadoc_of(source):
    name = str(source).partition("/src/main/java/")[2]
    return "api/" + name.replace("package-info", "package-summary").removesuffix(".java") + ".html"


def linked_pages(page, text):
    return [target_of(page, link[1]) for link in LINK.finditer(text) if (link[1] or "").endswith(".md")]


def toctree(pages, caption=None):
    options = ":hidden:\n" + (f":caption: {caption}\n" if caption else "")
    return "\n\n```{toctree}\n" + options + "\n" + "".join(f"/{page}\n" for page in pages) + "```\n"


def navigation():
    """The tables of contents, by the page that holds them. They follow the sections of the manual's index."""
    tables, listed = {HOME: toctree([INDEX, "types.md"])}, [INDEX]
    for section in text_of(INDEX).split("\n## ")[1:]:
        pages = [page for page in dict.fromkeys(linked_pages(INDEX, section)) if page not in listed]
        tables[HOME] += toctree(pages, section.partition("\n")[0])
        listed += pages
    # The other pages of a folder stand under the page that links to most of them, in its order.
    order = {page: list(dict.fromkeys(linked_pages(page, text_of(page)))) for page in listed}
    for folder in sorted({page.parent for page in INDEX.parent.rglob("*.md") if page not in listed}):
        rest = sorted(set(folder.glob("*.md")) - set(listed))
        parent = max(listed, key=lambda page: len(set(order[page]) & set(rest)))
        tables[parent] = tables.get(parent, "") + toctree(sorted(rest, key=(order[parent] + rest).index))
    return tables


def types(site):
    """A page with the names of all public types, so that the manual's search finds them."""
    text = f"# Javadoc\n\n[The Javadoc]({TOP}api/index.html) has its own search, which also finds methods.\n"
    for summary in sorted(site.rglob("package-summary.html"), key=lambda page: page.parent):
        package = summary.parent.relative_to(site)
        names = sorted(page.stem for page in summary.parent.glob("[A-Z]*.html"))
        text += f"\n## {'.'.join(package.parts[1:])}\n\n[The package]({TOP}{package}/{summary.name}): "
        text += ", ".join(f"[`{name}`]({TOP}{package}/{name}.html)" for name in names) + "\n"
    return text


def write(sources, site):
    """Writes each page that can be reached from README. The site must have its Javadoc."""
    tables, reached = navigation(), [HOME]

    def relink(page, link):
        if link[1] is None or link[1].endswith(".svg"):
            return link[0]
        target, anchor = target_of(page, link[1]), link[2] or ""
        if (site / javadoc_of(target)).exists():
            return f"]({TOP}{javadoc_of(target)})"
        if target not in reached:
            reached.append(target)
        return f"]({os.path.relpath(page_of(target), page.parent)}{anchor})"

    shutil.copytree("docs/pictures", sources / "docs/pictures")
    (sources / "types.md").write_text(types(site), encoding="utf-8")
    for page in reached:  # The list grows.
        text = LINK.sub(lambda link: relink(page, link), text_of(page))
        head = "---\norphan: true\n" + ("" if page.suffix == ".md" else "nosearch: true\n") + "---\n"
        copy = sources / page_of(page)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(head + text + tables.get(page, ""), encoding="utf-8")
