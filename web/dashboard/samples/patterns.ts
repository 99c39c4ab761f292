// A simulation with NumPy, one item a tile. The job page paints tiles as they arrive.
import type { Sample } from './sample.ts';

const args = {
  width: 640,
  height: 384,
  tile: 128,
  steps: 1500,
  feed: [0.03, 0.035, 0.04],
  kill: [0.059, 0.06, 0.061, 0.062, 0.063],
};

const code = `# Two chemicals react and diffuse (Gray and Scott 1984). One item is one pair of rates.
# The site downloads NumPy on first use, and sends it to the donors.
import numpy as np

SEA, SAND = np.array([8, 40, 52, 255]), np.array([240, 200, 130, 255])


def run(item, task):
    feeds, kills, tile = task.args["feed"], task.args["kill"], task.args["tile"]
    row, column = divmod(item, len(kills))
    feed, kill = feeds[row], kills[column]
    # A cell is two pixels wide. The second chemical starts in a few random patches.
    patches = np.random.default_rng(item).random((tile // 16, tile // 16)) < 0.2
    v = np.kron(patches, np.full((8, 8), 0.25))
    u = 1 - 2 * v
    for _ in range(task.args["steps"]):
        reacted = u * v * v
        u += 0.16 * laplacian(u) - reacted + feed * (1 - u)
        v += 0.08 * laplacian(v) + reacted - (feed + kill) * v
    shade = np.clip(v / 0.4, 0, 1).repeat(2, 0).repeat(2, 1)
    rgba = (SEA + shade[..., None] * (SAND - SEA)).astype(np.uint8)
    return {"x": column * tile, "y": row * tile, "width": tile, "height": tile, "rgba": rgba.tobytes()}


def laplacian(grid):
    """The edges wrap around."""
    rows = np.vstack([grid[-1:], grid, grid[:1]])
    columns = np.hstack([grid[:, -1:], grid, grid[:, :1]])
    return rows[2:] + rows[:-2] + columns[:, 2:] + columns[:, :-2] - 4 * grid
`;

export const patterns: Sample = {
  id: 'patterns',
  name: 'Patterns with NumPy',
  about: 'A chemical reaction for 15 pairs of rates',
  picture: 'Mazes and spots, tile by tile',
  runtime: 'python',
  code,
  reduce: null,
  args,
  input: { kind: 'range', range: [0, args.feed.length * args.kill.length] },
};
