"""Takes calls to donors: all at once in a closed job, or as they come in an open one."""
