"""Lets a job require a minimum revision of `lull_worker`, which older donors may not have."""

REVISION = 12
"""The revision of the protocol between the client and `lull_worker`.

Increase it with each new loader method or value tag. Revision 1 did not define this constant.
"""


def revision_check(revision: int) -> str:
    return f"""\
if getattr(__import__("lull_worker"), "REVISION", 1) < {revision}:
    raise RuntimeError("This donor's Lull is too old for this job. Update the site or reload it.")
"""


def worker_call(name: str, *args: object, **kwargs: object) -> str:
    """Returns a line of code, for a job, that calls a function of lull_worker/__init__.py."""
    texts = [*(ascii(one) for one in args), *(f"{key}={value!a}" for key, value in kwargs.items())]
    return f'__import__("lull_worker").{name}({", ".join(texts)})\n'
