"""Lets a job say that it needs more of `lull_worker` than older donors have."""

REVISION = 12
"""Raise it with each new step or tag. Revision 1 does not have this name."""


def revision_check(revision: int) -> str:
    return f"""\
if getattr(__import__("lull_worker"), "REVISION", 1) < {revision}:
    raise RuntimeError("This donor's Lull is too old for this job. Update the site or reload it.")
"""


def worker_call(name: str, *args: object, **kwargs: object) -> str:
    """A line of a job's code that calls a function of lull_worker/__init__.py."""
    texts = [*(ascii(one) for one in args), *(f"{key}={value!a}" for key, value in kwargs.items())]
    return f'__import__("lull_worker").{name}({", ".join(texts)})\n'
