/**
 * Each browser's token in a user agent. The first match counts, because most browsers also claim to
 * be others.
 */
const browsers = {
  Edge: /Edg/,
  Firefox: /Firefox|FxiOS/,
  Chrome: /Chrome|CriOS/,
  Safari: /Safari/,
};

/**
 * The kind of browser, without its version or system. It is shown to others, and decides nothing.
 */
export const browserNameOf = (userAgent: string): string | undefined =>
  Object.entries(browsers).find(([, token]) => token.test(userAgent))?.[0];
