"""This package has the interfaces that scripts use, such as `Pool` and the joblib backend."""
