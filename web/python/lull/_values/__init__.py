"""Encodes and decodes Python values without loss (see docs/internals/protocol.md).

An encoded value is a tree, in which each node is a scalar or one of these lists:

[0, ...], [1, ...], [2, key, value, ...]  list, tuple, dict; likewise "set" and "frozenset"
["shared", n, node], ["alias", n]         the first and each later occurrence of a mutable object
["instance", class, content, name, value, ...]
                                          the content of an object's built-in base, its attributes,
                                          and then its __dict__ if that has an alias
["class", n, module, name, kind, fields], ["reference", n, label]
                                          a class, or another object; n numbers those that were sent
                                          with the job
["nan", key]                              a NaN that keeps its identity: "math", "numpy" or its n
["json", text, shown]                     what json.loads returns; pages read `shown`
["pickle", bytes, label]                  in items and `args` only
["file-path", path, bytes, date?]         a path in the input, with its file
["datetime", ...] and others              the types in registry.py
"""
