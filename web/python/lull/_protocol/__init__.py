"""What the client and the worker on donors must agree on."""
