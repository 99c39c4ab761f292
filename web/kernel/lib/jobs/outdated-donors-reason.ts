/**
 * A job's `reason` while only outdated tabs donate. Installed copies of the CLI recognise it by its
 * text.
 */
export const outdatedDonorsReason =
  'The available donors in this group run an older version of Lull that cannot compute this job. Ask them to reload their tabs, or restart "lull donors".';
