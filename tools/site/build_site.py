"""Builds the manual as a static site with MkDocs. `tools/dev docs` runs it.

    build_site.py DIR

MkDocs supplies the theme and the search. The pages are written for GitHub, and MkDocs's own
Markdown dialect differs in lists and tables, so markdown-it renders them instead.

The site has README.md, the pages in the navigation, and every page and image that these link to.
A link to any other file of the repository becomes plain text.

Exit status: 0 success, 1 faults in the pages, 2 DIR cannot be used.
"""

import html
import posixpath
import re
import sys
import urllib.parse
from pathlib import Path
from typing import Any

from markdown_it import MarkdownIt
from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.plugins import BasePlugin
from mkdocs.structure.files import File, Files
from mkdocs.structure.toc import AnchorLink, TableOfContents

_ROOT = Path(__file__).resolve().parents[2]
_HOME, _INDEX = "README.md", "docs/README.md"
# MkDocs empties its output folder, so it gets only an empty one or one that has this file.
_MARKER = ".graphdb-site"
_MARKDOWN = MarkdownIt("commonmark").enable(["table", "strikethrough"])

# These match rendered HTML, in which code cannot look like a tag.
_LINK = re.compile(r'<a href="([^"]*)"[^>]*>(.*?)</a>', re.DOTALL)
_SOURCE = re.compile(r'<\w[^>]*\ssrc="([^"]*)"')
_ANCHOR = re.compile(r'<\w[^>]*\s(?:id|name)="([^"]*)"')
_HEADING = re.compile(r"<h([1-6])>(.*?)</h\1>")
_EXTERNAL = re.compile(r"[a-z]+:|//", re.IGNORECASE)

Navigation = list[dict[str, Any]]  # As in mkdocs.yml: each title has a path or another such list.


def plain(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


class Page:
    """A Markdown file as HTML, with the anchors that GitHub gives its headings."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.headings: list[tuple[int, str, str]] = []  # level, anchor, text as HTML
        rendered = _MARKDOWN.render((_ROOT / path).read_text(encoding="utf-8"))
        self.html = _HEADING.sub(self._add_anchor, re.sub(r"(?s)<!--.*?-->", "", rendered))
        self.title = self.headings[0][2] if self.headings else path

    def _add_anchor(self, heading: re.Match[str]) -> str:
        level, text = int(heading[1]), plain(heading[2])
        anchor = slug = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        repeats = 0
        while any(anchor == earlier for _, earlier, _ in self.headings):
            repeats += 1
            anchor = f"{slug}-{repeats}"
        self.headings.append((level, anchor, html.escape(text, quote=False)))
        return (f'<h{level} id="{anchor}">{heading[2]}'
                f'<a class="headerlink" href="#{anchor}">&para;</a></h{level}>')

    def resolve(self, url: str) -> tuple[str, str]:
        """Returns the path in the repository and the anchor that a relative URL names."""
        file, _, anchor = map(urllib.parse.unquote, html.unescape(url).partition("#"))
        path = posixpath.normpath(posixpath.join(posixpath.dirname(self.path), file))
        return (path if file else self.path), anchor

    def linked_pages(self, markup: str) -> list[tuple[str, str]]:
        """Returns the text and the path of each link to an existing page in a part of this one."""
        links = [(text, self.resolve(url)[0]) for url, text in _LINK.findall(markup)]
        return [(text, path) for text, path in links if path.endswith(".md") and exists(path)]

    def table_of_contents(self) -> TableOfContents:
        parents = [AnchorLink("", "", 0)]
        for level, anchor, text in self.headings:
            while parents[-1].level >= level:
                parents.pop()
            parents[-1].children.append(AnchorLink(text, anchor, level))
            parents.append(parents[-1].children[-1])
        return TableOfContents(parents[0].children)


def exists(path: str) -> bool:
    return not path.startswith(("/", "../")) and (_ROOT / path).exists()


class Manual(BasePlugin):
    """Reads and checks the pages, and passes them to MkDocs in its `on_` events."""

    def __init__(self) -> None:
        self.pages: dict[str, Page] = {}
        self.images: set[str] = set()
        self.faults: list[str] = []
        self.navigation = self._read_navigation()
        for file in sorted(_ROOT.glob("docs/**/*.md")):
            if (path := str(file.relative_to(_ROOT))) not in self.pages:
                listing = file.with_name("README.md")
                where = listing.relative_to(_ROOT) if listing.exists() else _INDEX
                self.faults.append(f"{path}: not in the navigation; link to it in {where}")
        done: set[str] = set()
        while waiting := sorted(self.pages.keys() - done):  # Links add pages.
            for path in waiting:
                self._convert(self.pages[path])
            done.update(waiting)

    def _page(self, path: str) -> Page:
        if path not in self.pages:
            self.pages[path] = Page(path)
        return self.pages[path]

    def _read_navigation(self) -> Navigation:
        """Each section of the index is a part, and each row of its table is a group of pages."""
        navigation: Navigation = [{"Home": self._page(_HOME).path}, {"Contents": _INDEX}]
        index = self._page(_INDEX)
        for part, body in re.findall(r"(?s)<h2[^>]*>(.*?)<a class(.*?)(?=<h2|\Z)", index.html):
            rows = re.findall(r"(?s)<tr>\s*<td>(.*?)</td>(.*?)</tr>", body)
            navigation.append({plain(part): [
                {plain(topic): [self._entry(*link) for link in index.linked_pages(cells)]}
                for topic, cells in rows]})
        return navigation

    def _entry(self, title: str, path: str) -> dict[str, Any]:
        """The README.md of a folder in docs brings the pages of that folder that it links to."""
        page = self._page(path)
        if not re.fullmatch(r"docs/.+/README\.md", path):
            return {plain(title): path}
        listed = {other: self._page(other).title for _, other in page.linked_pages(page.html)
                  if posixpath.dirname(other) == posixpath.dirname(path) and other != path}
        return {plain(title): [{"Overview": path}, *({listed[other]: other} for other in listed)]}

    def _convert(self, page: Page) -> None:
        page.html = _LINK.sub(lambda link: self._convert_link(page, link), page.html)
        for url in _SOURCE.findall(page.html):
            path = page.resolve(url)[0]
            if _EXTERNAL.match(url):
                self.faults.append(f"{page.path}: '{url}' is on another host; use docs/images")
            elif not exists(path):
                self.faults.append(f"{page.path}: broken image '{url}': {path} does not exist")
            else:
                self.images.add(path)

    def _convert_link(self, page: Page, link: re.Match[str]) -> str:
        url, text = link.groups()
        if _EXTERNAL.match(url):
            return link[0]
        path, anchor = page.resolve(url)
        if not exists(path):
            self.faults.append(f"{page.path}: broken link '{url}': {path} does not exist")
            return text
        if not path.endswith(".md"):
            return text
        target = self._page(path)
        if anchor and anchor not in _ANCHOR.findall(target.html):
            self.faults.append(f"{page.path}: broken link '{url}': {path} has no such heading")
        url = re.sub(r"\.md(?=#|$)", ".html", re.sub(r"\bREADME\.md(?=#|$)", "index.md", url))
        return f'<a href="{url}">{text}</a>'

    def on_files(self, files: Files, config: Any) -> Files:
        """Replaces what MkDocs has found in docs, so that paths are those of the repository."""
        theme = [file for file in files if not Path(str(file.abs_src_path)).is_relative_to(_ROOT)]
        paths = sorted([*self.pages, *self.images, *config.extra_css, *config.extra_javascript])
        return Files(theme + [File(path, str(_ROOT), config.site_dir, use_directory_urls=False)
                              for path in paths])

    def on_page_markdown(self, markdown: str, **_: Any) -> str:
        return ""

    def on_page_content(self, html: str, page: Any, **_: Any) -> str:
        ours = self.pages[page.file.src_uri]
        page.meta["title"], page.toc = ours.title, ours.table_of_contents()
        return ours.html


def main(folder: Path) -> int:
    if folder.is_relative_to(_ROOT / "docs") or (folder.exists() and not (
            folder.is_dir() and ((folder / _MARKER).exists() or not any(folder.iterdir())))):
        print(f"docs: cannot write to {folder}; name a new or empty folder outside docs, "
              "or an earlier site", file=sys.stderr)
        return 2
    manual = Manual()
    if manual.faults:
        print(*manual.faults, "docs: the site was not built", sep="\n", file=sys.stderr)
        return 1
    try:
        folder.mkdir(parents=True, exist_ok=True)
        (folder / _MARKER).touch()
    except OSError as error:
        print(f"docs: cannot write to {folder}: {error.strerror}", file=sys.stderr)
        return 2
    config = load_config(str(Path(__file__).with_name("mkdocs.yml")), site_dir=str(folder),
                         nav=manual.navigation)
    config.plugins["manual"] = manual
    build(config)
    print(f"docs: wrote {len(manual.pages)} pages to {folder}")
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
