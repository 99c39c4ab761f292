import { useId, useLayoutEffect, useRef, type ReactNode } from 'react';

/** Modal, and open while mounted. Escape calls `onClose`. */
export function Dialog({
  title,
  wide = false,
  onClose,
  children,
}: {
  title: string;
  wide?: boolean;
  onClose: () => void;
  children: ReactNode;
}) {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  // Close before unmounting, so that the browser restores the previous focus.
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  return (
    <dialog
      ref={ref}
      className={wide ? 'card confirm large' : 'card confirm'}
      aria-labelledby={id}
      onCancel={(event) => {
        // React controls visibility, so the browser must not close the dialog itself.
        event.preventDefault();
        onClose();
      }}
    >
      <div className="stack">
        <p id={id} className="confirm-title">
          {title}
        </p>
        {children}
      </div>
    </dialog>
  );
}
