"use client";

import { type ReactNode, useActionState } from "react";

type Props = { action: (error: string, form: FormData) => Promise<string>; className?: string; children: ReactNode };

/** Disables its fields while the action runs, and shows the error that the action returns. */
export function Form({ action, className, children }: Props) {
  const [error, submit, isPending] = useActionState(action, "");
  return (
    <form action={submit}>
      <fieldset className={className} disabled={isPending}>{children}</fieldset>
      {error && <p role="alert">{error}</p>}
    </form>
  );
}
