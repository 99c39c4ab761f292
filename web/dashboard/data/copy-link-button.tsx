import { CopyButton } from '../components/copy-button.tsx';
import { pathOfObject } from '../formatting/object-names.ts';
import { usePageLink } from '../share/use-page-link.ts';

export function CopyLinkButton({ object, describedBy }: { object: string; describedBy: string }) {
  const link = usePageLink(pathOfObject(object));
  return <CopyButton label="Copy link" text={link} describedBy={describedBy} />;
}
