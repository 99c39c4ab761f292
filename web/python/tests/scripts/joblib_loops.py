"""Written for joblib. Tests change its backend, and compare what it prints."""

import dataclasses

from joblib import Parallel, delayed, effective_n_jobs, parallel_config

SCALE = 2


@dataclasses.dataclass
class Fit:
    dose: float
    at: tuple


def fit(dose, *, at):
    if dose < 0:
        raise ArithmeticError("negative dose", dose)
    return Fit(dose * SCALE, (at, {at}))


with parallel_config(backend="loky"):
    print(Parallel(n_jobs=2)(delayed(fit)(n / 2, at=n) for n in range(40)))
    print(effective_n_jobs(3), Parallel(n_jobs=2)([]))
    print(Parallel(n_jobs=2, batch_size=3)(delayed(lambda n=n: n * n)() for n in range(12)))
    with Parallel(n_jobs=2) as parallel:
        for SCALE in (2, 3):
            print(SCALE, parallel(delayed(fit)(n, at=0) for n in range(2)))
    for order in ("generator", "generator_unordered"):
        print(sorted(Parallel(n_jobs=2, return_as=order)(delayed(str)(n) for n in range(3))))
    try:
        Parallel(n_jobs=2)(delayed(fit)(n, at=0) for n in (1, -1))
    except ArithmeticError as error:
        print(repr(error), "in fit" in str(error.__cause__))
