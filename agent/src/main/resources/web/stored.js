// @ts-check
// What the browser remembers for this dashboard.

/** Null if the browser blocks storage. Choices then last until the page is reloaded. */
export function storage() {
  try {
    return localStorage;
  } catch {
    return null;
  }
}
