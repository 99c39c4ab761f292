"""A condition variable for threads that Ctrl-C can reach."""

from __future__ import annotations

import operator
import threading
from typing import Any


class InterruptSafeCondition(threading.Condition):
    """`with` calls the lock directly. An interrupt in a Python wrapper would leave it held."""

    __enter__: Any = property(operator.attrgetter("_lock.__enter__"))
    __exit__: Any = property(operator.attrgetter("_lock.__exit__"))
