/** Terms of the architecture, which a newcomer must not meet before their first result. */
export const jargon =
  /\b(group|part|claimed|member|allocated|cooling|object|holder|reference)s?\b/i;
