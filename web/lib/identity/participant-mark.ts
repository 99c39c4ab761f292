/**
 * The name of a global with which a program that drives a browser says that its user has chosen to
 * take part. It is no part of the URL, so that a link cannot reveal a visitor's address.
 */
export const participantMark = 'lull-participant';
