import logging
import queue
import sys
import warnings
from multiprocessing import Pool

logging.basicConfig(stream=sys.stdout, level="INFO", format="{levelname} {message}", style="{")
warnings.simplefilter("error", RuntimeWarning)


class Account:
    def __init__(self):
        self.scratch = iter(())
        try:
            warnings.warn("did not converge", RuntimeWarning, stacklevel=1)
        except RuntimeWarning:
            self.is_rejected = True

    def __getstate__(self):
        return {**vars(self), "scratch": None}


def set_scale(value):
    global SCALE
    SCALE = value


def scaled(n, by=1):
    if n == "print":
        logging.info("logged")
        print("line ü\n" * 50, end="no newline", flush=True)
        return sys.stdout.buffer.write(b"")
    return SCALE * n // by


def breaks_after_two():
    yield from (1, 2)
    raise KeyError("input")


def outcome(action, *arguments):
    try:
        return action(*arguments)
    except Exception as error:
        return type(error).__name__


if __name__ == "__main__":
    with Pool(2, set_scale, (10,)) as pool:
        pool.apply(scaled, ["print"])
        print(sum(pool.map(scaled, range(5000))), pool.map(scaled, []), len(pool._pool))
        print(vars(pool.apply(Account)))
        seen = []
        failing = pool.starmap_async(scaled, [(1, 2), [1, 0]], error_callback=seen.append)
        keywords = pool.apply_async(scaled, (6,), {"by": 4}, seen.append)
        print(outcome(failing.get), failing.successful(), keywords.get(), len(seen))

        results = pool.imap(scaled, breaks_after_two())
        print([outcome(next, results) for _ in range(4)])

        feedback = queue.Queue()
        results = pool.imap(scaled, iter(feedback.get, 100))
        print(outcome(results.next, 0))
        feedback.put(1)
        for value in results:
            print(value)
            feedback.put(value)

        unread = pool.imap_unordered(scaled, range(7), 3)
        print(outcome(pool.join))
        pool.close()
        pool.join()
        print(sorted(unread), outcome(pool.map, scaled, [1]))
