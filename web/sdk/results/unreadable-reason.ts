/** A job's `reason` while a reader waits for results that no online peer has. */
export const unreadableReason =
  'Some results cannot be read until the browsers that store them are back online.';
