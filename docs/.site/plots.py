"""Draws the plots in docs/performance from the table of results there."""

import re
from html import escape
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parents[1] / "performance"
WIDTH, LABEL_WIDTH, AXIS_WIDTH, TOP, ROW_HEIGHT = 860, 380, 410, 60, 42
ETCD, TIDEMARK = "#9aa5ab", "#00897b"


def table():
    """Yields the two lines of each row's label, and its numbers by column."""
    page = (DIRECTORY / "index.md").read_text(encoding="utf-8")
    workloads = page[page.index("| Workload |") :].partition("\n\n")[0]
    header, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in workloads.splitlines()]
    for row in rows:
        workload, _, phase = row[0].partition(", **")
        numbers = {name: [float(n) for n in re.findall(r"[\d.]+", cell.replace(",", ""))] for name, cell in zip(header[2:], row[2:])}
        yield workload, phase.strip("*") or "warm cluster", numbers


def text(x, y, content, attributes=""):
    return f'<text x="{x:.0f}" y="{y}"{attributes}>{escape(content)}</text>'


def bar(y, height, length, color):
    return f'<rect x="{LABEL_WIDTH}" y="{y}" width="{length:.0f}" height="{height}" fill="{color}"/>'


def line(x1, y1, x2, y2):
    return f'<path d="M{x1:.0f} {y1}L{x2:.0f} {y2}" stroke="#263238"/>'


def plot(title, column, legend, draw_row):
    rows = list(table())
    scale = AXIS_WIDTH / max(max(numbers[column]) for _, _, numbers in rows)
    height = TOP + ROW_HEIGHT * len(rows) + 8
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">',
        f'<rect width="{WIDTH}" height="{height}" fill="white"/>',
        text(12, 24, title, ' font-size="15" font-weight="bold"'),
        *legend(scale),
    ]
    for i, (workload, phase, numbers) in enumerate(rows):
        y = TOP + ROW_HEIGHT * i
        parts += [text(12, y + 16, workload, ' font-size="11"'), text(12, y + 31, phase, ' font-size="11" fill="#607d8b"')]
        parts += draw_row(y, scale, *numbers[column])
    return "\n".join([*parts, "</svg>\n"])


def ratio_legend(scale):
    return [text(LABEL_WIDTH + scale, TOP - 8, "etcd = 1", ' text-anchor="middle"')]


def ratio_row(y, scale, median, low, high):
    parity = LABEL_WIDTH + scale
    return [
        bar(y + 9, 22, median * scale, TIDEMARK),
        line(LABEL_WIDTH + low * scale, y + 20, LABEL_WIDTH + high * scale, y + 20),
        line(parity, y, parity, y + ROW_HEIGHT),
        text(LABEL_WIDTH + high * scale + 6, y + 24, f"{median:.2f}"),
    ]


def memory_legend(_):
    return [text(LABEL_WIDTH, TOP - 8, "■ etcd", f' fill="{ETCD}"'), text(LABEL_WIDTH + 60, TOP - 8, "■ Tidemark", f' fill="{TIDEMARK}"')]


def memory_row(y, scale, etcd, tidemark):
    parts = []
    for top, value, color in (y + 5, etcd, ETCD), (y + 20, tidemark, TIDEMARK):
        parts += [bar(top, 14, value * scale, color), text(LABEL_WIDTH + value * scale + 6, top + 11, f"{value:,.0f}")]
    return parts


def plots():
    """Returns the content of each plot by its path."""
    return {
        DIRECTORY / "throughput.svg": plot("Tidemark's throughput relative to etcd's: median and range (higher is better)", "Ratio", ratio_legend, ratio_row),
        DIRECTORY / "memory.svg": plot("Resident memory of one member in MiB (lower is better)", "Memory, MiB", memory_legend, memory_row),
    }


if __name__ == "__main__":
    for path, svg in plots().items():
        path.write_text(svg, encoding="utf-8")
