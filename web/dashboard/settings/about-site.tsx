import { useSnapshot } from '../shell/deps.ts';

/** Who runs the site and why, in the operator's words. Shown where a visitor agrees to donate. */
export function AboutSite() {
  const description = useSnapshot((snapshot) => snapshot.siteDescription);
  if (description === null) return null;
  const { name, purpose, contact } = description;
  return (
    <span className="sm about-site">
      {name && <b>{name}</b>}
      {purpose && <span>{purpose}</span>}
      {contact && <span>Contact: {contact}</span>}
    </span>
  );
}
