// A job's `reason` during its audit. Clients without a sandbox recognise the first by its text, and
// start a donor for the audit.
export const auditReason =
  "The results are waiting for their audit, which runs only on the submitter's own machine: in a donating tab, or in the Chromium that the terminal, Node and Python start for it.";

export const auditRunningReason =
  "The audit is running: the submitter's machine is recomputing a sample of the results.";
