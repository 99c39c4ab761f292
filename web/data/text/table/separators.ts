// The column separators that a table may use, and their display names.
/** 'none': each line is one cell. */
export const separators = [',', ';', '\t', '|', ' ', 'none'] as const;
export type Separator = (typeof separators)[number];

export const separatorNames: Readonly<Record<Separator, string>> = {
  ',': 'comma',
  ';': 'semicolon',
  '\t': 'tab',
  '|': 'bar',
  ' ': 'space',
  none: 'none',
};
