/**
 * A tag that `Intl` accepts; English if there is none. Some browsers report the system's POSIX
 * locale, such as "C" or "de_DE.UTF-8", as `navigator.language`.
 */
export function languageTag(locale: string | undefined): string {
  try {
    return Intl.getCanonicalLocales(locale?.replace(/[.@].*/, '').replaceAll('_', '-'))[0] ?? 'en';
  } catch {
    return 'en';
  }
}
