// A parameter sweep in Python: simulates an epidemic for each table row, and draws a heat map.
import type { Sample } from './sample.ts';

const code = `# One item is one row of the table: how infectious a disease is, and how many are vaccinated.
# The model is that of the textbooks: people are healthy, then ill, then immune (Kermack and McKendrick 1927).
import math

DAYS_ILL = 7  # for as long one infects others
STEP = 0.1  # of a day


def run(row, task):
    unprotected = 1 - row["vaccinated"] / 100  # as shares of all people
    ill = unprotected / 10_000
    healthy = unprotected - ill
    day = 0
    while ill > 1e-7:
        infected = healthy * (1 - math.exp(-row["R0"] * ill * STEP / DAYS_ILL))
        healthy -= infected
        ill += infected - ill * STEP / DAYS_ILL
        day += STEP
    return {**row, "fell_ill": 100 * (unprotected - healthy), "days": round(day)}
`;

const reduce = `# Draws the answers of all rows as a heat map.
# Even steps from dark to light (viridis): it reads in grey too, and to those who see few colours.
COLOURS = [(68, 1, 84), (59, 82, 139), (33, 145, 140), (94, 201, 98), (253, 231, 37)]
LEFT, TOP, WIDTH, HEIGHT = 64, 10, 420, 320
RIGHT, BOTTOM, MIDDLE = LEFT + WIDTH, TOP + HEIGHT, TOP + HEIGHT / 2


def reduce(answers, task):
    r0s = sorted({answer["R0"] for answer in answers})
    shares = sorted({answer["vaccinated"] for answer in answers})
    wide, high = WIDTH / len(r0s), HEIGHT / len(shares)

    def x(r0):
        return LEFT + (r0 - r0s[0]) / (r0s[-1] - r0s[0]) * (WIDTH - wide) + wide / 2

    def y(share):
        return BOTTOM - (share - shares[0]) / (shares[-1] - shares[0]) * (HEIGHT - high) - high / 2

    cells = [box(x(a["R0"]) - wide / 2, y(a["vaccinated"]) - high / 2, wide, high, a["fell_ill"]) for a in answers]
    scale = [box(RIGHT + 24, BOTTOM - (n + 2) * HEIGHT / 100, 18, HEIGHT / 50, n) for n in range(0, 100, 2)]
    # Beyond it each ill person infects less than one other.
    edge = " ".join(f"{x(r0):.1f},{y(100 - 100 / r0):.1f}" for r0 in r0s)
    words = [
        *(text(x(r0), BOTTOM + 22, r0) for r0 in r0s if r0 == int(r0)),
        *(text(LEFT - 20, y(share) + 5, share) for share in shares if share % 20 == 0),
        *(text(RIGHT + 62, BOTTOM + 5 - n * HEIGHT / 100, n) for n in range(0, 101, 20)),
        text(LEFT + WIDTH / 2, BOTTOM + 48, "infected by each ill person while nobody is immune (R0)"),
        text(16, MIDDLE, "vaccinated, % of all people", -90),
        text(RIGHT + 98, MIDDLE, "fell ill, % of all people", -90),
    ]
    return f"""<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 596 388" font-family="system-ui, sans-serif" font-size="15" fill="#1b2b33">
<title>How many fall ill, by how infectious the disease is and how many are vaccinated</title>
<g shape-rendering="crispEdges">{"".join(cells + scale)}</g>
<polyline points="{edge}" fill="none" stroke="white" stroke-width="2.5" stroke-dasharray="7 5"/>
<g text-anchor="middle">{"".join(words)}<text x="{x(4)}" y="{y(88)}" fill="white">herd immunity</text></g>
</svg>"""


def box(x, y, width, height, percent):
    place = percent / 100 * (len(COLOURS) - 1)
    dark, light = COLOURS[int(place)], COLOURS[min(int(place) + 1, len(COLOURS) - 1)]
    colour = [round(a + (b - a) * (place % 1)) for a, b in zip(dark, light)]
    return f'<rect x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" height="{height:.1f}" fill="rgb{tuple(colour)}"/>'


def text(x, y, words, turned=0):
    return f'<text transform="translate({x:.0f} {y:.0f}) rotate({turned})">{words}</text>'
`;

export const sweep: Sample = {
  id: 'sweep',
  name: 'Parameter sweep',
  about: 'An epidemic for 520 combinations of infectiousness and vaccination rate',
  picture: 'A heat map in which herd immunity shows as an edge',
  runtime: 'python',
  code,
  reduce,
  args: null,
  input: { kind: 'file', path: '/samples/epidemics.csv', fileName: 'epidemics.csv', table: true },
};
