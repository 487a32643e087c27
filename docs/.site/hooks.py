"""MkDocs hooks that check the plots, add the pages in the repository's root to the site, and serve Mermaid from the site."""

import logging
import posixpath
import re
import runpy
from pathlib import Path

from mkdocs.structure.files import File
from mkdocs.utils import get_relative_url

ROOT = Path(__file__).resolve().parents[2]
ROOT_PAGES = ["ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "TESTING.md"]
MERMAID = "assets/mermaid.min.js"
RELATIVE_LINK = re.compile(r"\[([^\]]*)\]\(([^()#:\s]+)(#[^()\s]*)?\)")


def on_pre_build(**_):
    for path, svg in runpy.run_path(str(ROOT / "docs/.site/plots.py"))["plots"]().items():
        if path.read_text(encoding="utf-8") != svg:
            logging.getLogger("mkdocs").warning("%s does not match its table; run scripts/docs plots", path.name)


def on_files(files, config):
    for name in ROOT_PAGES:
        files.append(File.generated(config, name, abs_src_path=str(ROOT / name)))
    files.append(File.generated(config, MERMAID, abs_src_path=str(ROOT / ".tools/mkdocs/mermaid.min.js")))


def on_page_markdown(markdown, page, **_):
    """Translates links from the layout of the repository to that of the site."""
    in_root = page.file.src_uri in ROOT_PAGES
    directory = posixpath.dirname(page.file.src_uri) or "."

    def translate(link):
        text, path, anchor = link.groups("")
        target = posixpath.normpath(path if in_root else f"docs/{directory}/{path}")
        if target.startswith("docs/") or target in ROOT_PAGES:
            return f"[{text}]({posixpath.relpath(target.removeprefix('docs/'), directory)}{anchor})"
        # Neither the site nor an installation has source files, so MkDocs must reject such a link.
        return link[0]

    return RELATIVE_LINK.sub(translate, markdown)


def on_post_page(html, page, **_):
    """Loads Mermaid in the pages that have a diagram. The theme would download it from a CDN."""
    if 'class="mermaid"' not in html:
        return html
    return html.replace("</head>", f'<script src="{get_relative_url(MERMAID, page.url)}"></script></head>', 1)
