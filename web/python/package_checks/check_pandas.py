"""The job that `lull check-packages` runs for pandas."""

import io

import pandas as pd


def run(_: object) -> tuple[str, dict[str, tuple[object, object]]]:
    table = pd.read_csv(io.StringIO("key,value\na,1\nb,3\na,5\n"))
    joined = table.merge(pd.DataFrame({"key": ["a", "b"], "weight": [10, 20]}), how="left")
    noon = pd.Timestamp("2024-07-01 12:00", tz="UTC")
    return pd.__version__, {
        "the sum by group": (table.groupby("key")["value"].sum().tolist(), [6, 3]),
        "the joined column": (joined["weight"].tolist(), [10, 20, 10]),
        "the rolling mean": (table["value"].rolling(2).mean().dropna().tolist(), [2, 4]),
        "the hour in Zurich": (noon.tz_convert("Europe/Zurich").hour, 14),
    }
