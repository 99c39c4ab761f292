"""Lets a job require this client's revision of `lull_worker`, which older donors may not have."""

REVISION = 13
"""The revision of the protocol between the client and `lull_worker`.

Increase it with each new loader method or value tag. Stored jobs of 0.5.0 and later call the
methods of earlier revisions, so those must stay.
"""

REVISION_CHECK = f"""\
if __import__("lull_worker").REVISION < {REVISION}:
    raise RuntimeError(
        "This job needs revision {REVISION} of Lull's worker, and this donor has %d. Upgrade the "
        "site, and reload the donor's page." % __import__("lull_worker").REVISION
    )
"""


def worker_call(name: str, *args: object, **kwargs: object) -> str:
    """Returns a line of code, for a job, that calls a function of lull_worker/__init__.py."""
    texts = [*(ascii(one) for one in args), *(f"{key}={value!a}" for key, value in kwargs.items())]
    return f'__import__("lull_worker").{name}({", ".join(texts)})\n'
