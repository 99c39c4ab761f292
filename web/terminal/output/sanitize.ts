/** Donors are untrusted, and a terminal executes escape sequences. */
export const sanitizeForTerminal = (text: string): string =>
  text.replaceAll(/[^\P{Cc}\t\n\r]/gu, '\uFFFD');
