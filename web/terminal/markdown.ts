// Markdown for the generated pages of the manual.

/** Escapes `<`, because Markdown would take `<path>` for a tag. */
const escapeTags = (text: string): string => text.replaceAll('<', '\\<');

export const entry = (term: string, help: string): string => `- \`${term}\`: ${escapeTags(help)}`;
