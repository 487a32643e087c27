"""Draws the plots in docs/performance from the tables of results there."""

import re
from html import escape
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parents[1] / "performance"
WIDTH, LABEL_WIDTH, AXIS_WIDTH, TOP, ROW_HEIGHT = 860, 300, 490, 60, 42
ETCD, TIDEMARK = "#78909c", "#00897b"
SCALE_TABLES = ["Peak memory", "Time to read a page of 500", "Time from a start to the first read"]
PANEL_WIDTH, PLOT_WIDTH, PLOT_TOP, PLOT_HEIGHT = 285, 190, 60, 170


def table(heading):
    """Yields the cells of each row of a table."""
    page = (DIRECTORY / "index.md").read_text(encoding="utf-8")
    for row in page[page.index(f"| {heading} |") :].partition("\n\n")[0].splitlines()[2:]:
        yield [cell.strip(" *") for cell in row.split("|")[1:-1]]


def numbers(cell):
    return [float(n) for n in re.findall(r"[\d.]+", cell.replace(",", ""))]


def svg(height, parts):
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">'
    return "\n".join([head, f'<rect width="{WIDTH}" height="{height}" fill="white"/>', *parts, "</svg>\n"])


def text(x, y, content, attributes=""):
    return f'<text x="{x:.0f}" y="{y}"{attributes}>{escape(content)}</text>'


def bar(y, height, length, color):
    return f'<rect x="{LABEL_WIDTH}" y="{y}" width="{length:.0f}" height="{height}" fill="{color}"/>'


def line(x1, y1, x2, y2):
    return f'<path d="M{x1:.0f} {y1}L{x2:.0f} {y2}" stroke="#263238"/>'


def throughput_plot():
    rows = [(cells[0], numbers(cells[3] + " " + cells[4])) for cells in table("Operations per second, three members")]
    scale = AXIS_WIDTH / max(max(ratios) for _, ratios in rows)
    height = TOP + ROW_HEIGHT * len(rows) + 8
    parts = [
        text(12, 24, "Tidemark's throughput relative to etcd's: median and range (higher is better)", ' font-size="15" font-weight="bold"'),
        text(LABEL_WIDTH + scale, TOP - 8, "etcd = 1", ' text-anchor="middle"'),
    ]
    for i, (label, ratios) in enumerate(rows):
        y = TOP + ROW_HEIGHT * i
        parts += [text(12, y + 24, label), *ratio_row(y, scale, *ratios)]
    return svg(height, parts)


def ratio_row(y, scale, median, low, high):
    parity = LABEL_WIDTH + scale
    return [
        bar(y + 9, 22, median * scale, TIDEMARK),
        line(LABEL_WIDTH + low * scale, y + 20, LABEL_WIDTH + high * scale, y + 20),
        line(parity, y, parity, y + ROW_HEIGHT),
        text(LABEL_WIDTH + high * scale + 6, y + 24, f"{median:.2f}"),
    ]


def scale_plot():
    parts = [text(12, 24, "One member with objects of 2 KiB (lower is better)", ' font-size="15" font-weight="bold"')]
    for x, name, color in ((WIDTH - 150, "etcd", ETCD), (WIDTH - 100, "Tidemark", TIDEMARK)):
        parts.append(text(x, 24, name, f' fill="{color}" font-weight="bold"'))
    for i, heading in enumerate(SCALE_TABLES):
        parts += scale_panel(20 + PANEL_WIDTH * i, heading, list(table(heading)))
    return svg(PLOT_TOP + PLOT_HEIGHT + 30, parts)


def scale_panel(left, heading, rows):
    """Draws both systems' values against the number of objects, on linear axes that start at 0."""
    bottom, most = PLOT_TOP + PLOT_HEIGHT, numbers(rows[-1][0])[0]
    highest = max(numbers(cell)[0] for cells in rows for cell in cells[1:3])
    parts = [
        text(left, PLOT_TOP - 12, heading),
        line(left, PLOT_TOP, left, bottom),
        line(left, bottom, left + PLOT_WIDTH, bottom),
        text(left, bottom + 18, "0", ' text-anchor="middle"'),
        text(left + PLOT_WIDTH, bottom + 18, rows[-1][0], ' text-anchor="middle"'),
    ]
    for column, color in ((1, ETCD), (2, TIDEMARK)):
        points = [(left + PLOT_WIDTH * numbers(cells[0])[0] / most, round(bottom - PLOT_HEIGHT * numbers(cells[column])[0] / highest)) for cells in rows]
        path = " ".join(f"{x:.0f},{y}" for x, y in points)
        parts.append(f'<polyline points="{path}" fill="none" stroke="{color}" stroke-width="2"/>')
        parts += [f'<circle cx="{x:.0f}" cy="{y}" r="3" fill="{color}"/>' for x, y in points]
        parts.append(text(points[-1][0] + 8, points[-1][1] + 4, rows[-1][column], f' fill="{color}"'))
    return parts


def plots():
    """Returns the content of each plot by its path."""
    return {DIRECTORY / "throughput.svg": throughput_plot(), DIRECTORY / "scale.svg": scale_plot()}


if __name__ == "__main__":
    for path, content in plots().items():
        path.write_text(content, encoding="utf-8")
