// Replaces kernel/lib/ids.ts in the published types: users pass ids on as they got them, from URLs
// and files too, so brands would only get in their way.

/** 64 hex digits. */
export type IdentityId = string;
/** 64 hex digits. */
export type JobId = string;
/** 64 hex digits. */
export type ObjectId = string;
/** 32 hex digits, a dash and 16 more. */
export type PeerId = string;
