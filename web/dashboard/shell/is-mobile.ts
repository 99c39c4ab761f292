/** A phone or tablet. An iPad calls itself a Mac, so its touch screen counts too. */
export const isMobile = (): boolean =>
  /Mobi|Android/.test(navigator.userAgent) ||
  matchMedia('(hover: none) and (pointer: coarse)').matches;
