"""The option `resume=`: a later run replays the results that an earlier one saved."""
