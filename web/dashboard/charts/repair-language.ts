// Import this before uPlot, which passes `navigator.language` to `Intl` as it loads.
import { languageTag } from '../../data/text/language-tag.ts';

const value = languageTag(navigator.language);
if (value !== navigator.language)
  Reflect.defineProperty(navigator, 'language', { value, configurable: true });
