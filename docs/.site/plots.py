"""Draws the plots in docs/performance from the table of results there."""

import re
from html import escape
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parents[1] / "performance"
WIDTH, LABEL_WIDTH, AXIS_WIDTH, TOP, ROW_HEIGHT = 860, 300, 490, 60, 42
TIDEMARK = "#00897b"


def table():
    """Yields each row's label, and the median, minimum and maximum of its ratio."""
    page = (DIRECTORY / "index.md").read_text(encoding="utf-8")
    for row in page[page.index("| Operations per second, three members |") :].partition("\n\n")[0].splitlines()[2:]:
        cells = row.split("|")
        yield cells[1].strip(), [float(n) for n in re.findall(r"[\d.]+", cells[4] + cells[5])]


def text(x, y, content, attributes=""):
    return f'<text x="{x:.0f}" y="{y}"{attributes}>{escape(content)}</text>'


def bar(y, height, length, color):
    return f'<rect x="{LABEL_WIDTH}" y="{y}" width="{length:.0f}" height="{height}" fill="{color}"/>'


def line(x1, y1, x2, y2):
    return f'<path d="M{x1:.0f} {y1}L{x2:.0f} {y2}" stroke="#263238"/>'


def plot():
    rows = list(table())
    scale = AXIS_WIDTH / max(max(ratios) for _, ratios in rows)
    height = TOP + ROW_HEIGHT * len(rows) + 8
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">',
        f'<rect width="{WIDTH}" height="{height}" fill="white"/>',
        text(12, 24, "Tidemark's throughput relative to etcd's: median and range (higher is better)", ' font-size="15" font-weight="bold"'),
        text(LABEL_WIDTH + scale, TOP - 8, "etcd = 1", ' text-anchor="middle"'),
    ]
    for i, (label, ratios) in enumerate(rows):
        y = TOP + ROW_HEIGHT * i
        parts += [text(12, y + 24, label), *ratio_row(y, scale, *ratios)]
    return "\n".join([*parts, "</svg>\n"])


def ratio_row(y, scale, median, low, high):
    parity = LABEL_WIDTH + scale
    return [
        bar(y + 9, 22, median * scale, TIDEMARK),
        line(LABEL_WIDTH + low * scale, y + 20, LABEL_WIDTH + high * scale, y + 20),
        line(parity, y, parity, y + ROW_HEIGHT),
        text(LABEL_WIDTH + high * scale + 6, y + 24, f"{median:.2f}"),
    ]


def plots():
    """Returns the content of each plot by its path."""
    return {DIRECTORY / "throughput.svg": plot()}


if __name__ == "__main__":
    for path, svg in plots().items():
        path.write_text(svg, encoding="utf-8")
