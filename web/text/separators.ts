/** The likelier one is first where two fit equally well: a text may hold commas, and a decimal comma is one. */
export const separators = ['\t', '|', ';', ','] as const;
export type Separator = (typeof separators)[number];
