"""The field run's script. With --loop, it computes the same in a plain loop, without waiting."""

import hashlib
import json
import sys
import time
from collections.abc import Iterable
from pathlib import Path

import lull

# Many short sleeps, so that time spent paused or frozen is no progress.
STEPS_PER_SECOND = 5
SPECTRUM_BYTES = 2**20
IS_LOOP = "--loop" in sys.argv


def analyse(name: str) -> tuple[str, str]:
    sample = json.loads(Path("samples", name).read_text())
    digest = hashlib.sha256(sample["data"].encode())
    with open(f"results/{name}.txt", "w") as trace:
        for step in range(sample["seconds"] * STEPS_PER_SECOND):
            if not IS_LOOP:
                time.sleep(1 / STEPS_PER_SECOND)
            digest.update(str(step).encode())
            print(digest.hexdigest(), file=trace)
    spectrum = hashlib.shake_128(digest.digest()).hexdigest(SPECTRUM_BYTES)
    Path(f"results/{name}.hex").write_text(spectrum)
    # A call that is applied twice shows here.
    with open("results/journal.log", "a") as journal:
        print(name, file=journal)
    return name, digest.hexdigest()


def report(results: Iterable[tuple[str, str]]) -> None:
    for name, digest in results:
        print(name, digest, flush=True)


if __name__ == "__main__":
    names = sorted(path.name for path in Path("samples").iterdir())
    Path("results").mkdir()
    if IS_LOOP:
        report(map(analyse, names))
    else:
        with lull.Pool(shared=["samples"], outputs=["results"], redundancy=1) as pool:
            report(pool.imap_unordered(analyse, names))
