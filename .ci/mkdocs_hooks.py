"""Lets MkDocs build the site from pages that are written to be read in the repository.

The navigation comes from the table of contents, `docs/README.md`. A file outside `docs/` that a page links to becomes
a page of the site. The markers of the documentation tests are removed from code fences.
"""

import os
import re
from pathlib import Path

from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"
# The theme does not wrap the text of table cells.
TABLE_STYLE = ".rst-content table.docutils td { white-space: normal; vertical-align: top; }\n"
# Matches code as well, so that a link inside code is left alone.
CODE_OR_LINK = re.compile(
    r"^```.*?^```$|``[^\n]*?``|`[^`\n]*`|\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)]*)?\)", re.M | re.S
)


def on_config(config):
    """Makes the navigation from the table of contents: a section for each of its groups, with its part in the title."""
    sections = {}
    for line in (DOCS / "README.md").read_text().splitlines():
        if line.startswith("## "):
            part = line.lstrip("# ")
        elif line.startswith("### "):
            pages = sections.setdefault(f"{part}: {line.lstrip('# ')}", [])
        elif line.startswith("- "):
            for title, path in re.findall(r"\[([^]]+)\]\(([^)]+)\)", line):
                title = title.replace("`", "")
                pages.append({title[0].upper() + title[1:]: site_path((DOCS / path).resolve())})
    sections["Functions"] = [f"functions/{page.name}" for page in sorted((DOCS / "functions").iterdir())]
    config.nav = [{"Contents": "README.md"}] + [{title: pages} for title, pages in sections.items()]


def on_files(files, config):
    """Adds the style sheet, and the files outside `docs/` that the pages link to, directly or indirectly."""
    files.append(File.generated(config, "tables.css", content=TABLE_STYLE))
    pending = sorted(DOCS.rglob("*.md"))
    seen = set(pending)
    while pending:
        source = pending.pop()
        text = markdown_of(source)
        if not source.is_relative_to(DOCS):
            content = with_site_links(text, source)
            files.append(
                File.generated(config, site_path(source), content=content, inclusion=InclusionLevel.NOT_IN_NAV)
            )
        for link in CODE_OR_LINK.finditer(text):
            target = (source.parent / (link["path"] or source.name)).resolve()
            if target.exists() and target not in seen and not target.is_relative_to(DOCS):
                seen.add(target)
                pending.append(target)


def on_page_markdown(markdown, page, **_):
    if not page.file.generated_by:
        markdown = with_site_links(markdown, DOCS / page.file.src_uri)
    # Python-Markdown accepts only the language after an opening fence.
    return re.sub(r"(?m)^(```\w+) .*$", r"\1", markdown)


def site_path(path):
    """Returns the path that a file of the repository has among the sources of the site."""
    if path.is_relative_to(DOCS):
        return str(path.relative_to(DOCS))
    return "repository/" + str(path.relative_to(ROOT)).removesuffix(".md").removeprefix(".") + ".md"


def markdown_of(path):
    """Returns a Markdown file as it is, another file as a code block, and a directory as a list of its files."""
    if path.suffix == ".md":
        return path.read_text()
    title = f"# {path.relative_to(ROOT)}\n\n"
    if path.is_file():
        return f"{title}```text\n{path.read_text().rstrip()}\n```\n"
    names = sorted(file.relative_to(path) for file in path.rglob("*") if file.is_file())
    visible = [name for name in names if not any(part.startswith(".") for part in name.parts)]
    return title + "".join(f"- [{name}]({path.name}/{name})\n" for name in visible)


def with_site_links(text, source):
    """Rewrites the relative links of a file so that they lead to pages of the site."""

    def rewrite(link):
        if not link["path"]:
            return link[0]
        target = site_path((source.parent / link["path"]).resolve())
        return f"]({os.path.relpath(target, Path(site_path(source)).parent)}{link['anchor'] or ''})"

    return CODE_OR_LINK.sub(rewrite, text)
