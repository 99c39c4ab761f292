/**
 * The name of a global, and of an event, with which a program that drives a tab says that nobody
 * looks at it. It is no part of the URL, so that a link cannot hide a donor's controls.
 */
export const headlessMark = 'lull-headless';
