// What an operator tells donors about the site, as plain text. Each field may be empty.
import * as v from 'valibot';

export const siteDescriptionSchema = v.object({
  name: v.string(),
  purpose: v.string(),
  contact: v.string(),
});
export type SiteDescription = v.InferOutput<typeof siteDescriptionSchema>;
