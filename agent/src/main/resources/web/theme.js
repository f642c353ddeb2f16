// The choice between the system's colour scheme, light and dark. The browser remembers it.

import { h, redraw } from './dom.js';
import { icon } from './icons.js';
import { storage } from './stored.js';

const THEMES = ['auto', 'light', 'dark'];
const KEY = 'sfo-theme';
const prefersDark = matchMedia('(prefers-color-scheme: dark)');
let theme = THEMES.find(name => name === storage()?.getItem(KEY)) ?? 'auto';

function apply() {
  document.documentElement.classList.toggle('dark', theme === 'dark' || (theme === 'auto' && prefersDark.matches));
}

export function startTheme() {
  prefersDark.addEventListener('change', apply);
  apply();
}

export function themeButton() {
  const onclick = () => {
    theme = THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length];
    apply();
    redraw();
    storage()?.setItem(KEY, theme);
  };
  return h('button.theme', { type: 'button', onclick }, icon('theme'), h('span', {}, `Theme: ${theme}`));
}
