// Describes the page as plain objects and updates the DOM in place, so that focus, selection and scrolling survive
// live updates. Strings become text nodes; nothing is ever parsed as HTML.

const SVG = 'http://www.w3.org/2000/svg';
const TEXT = '#text';
const described = new WeakMap();
let mounted;
let scheduled = false;

/**
 * Describes an element. The selector is a tag with optional classes, such as "div.card". Properties are attributes,
 * except for key (the identity among siblings), on... (handlers), value, and fill (a fraction, as the CSS variable --fill).
 */
export function h(selector, properties, ...children) {
  const [tag, ...classes] = selector.split('.');
  const { key, ...props } = properties ?? {};
  props.class = [...classes, props.class].filter(Boolean).join(' ') || null;
  return { tag, key, props, children: flatten(children, '') };
}

/** Omitted children keep their position, so that a sibling does not change identity when they appear. */
function flatten(children, path) {
  return children.flatMap((child, index) => {
    if (Array.isArray(child)) return flatten(child, `${path}${index}.`);
    if (child == null || child === false || child === '') return [];
    const node = typeof child === 'object' ? child : { tag: TEXT, text: String(child) };
    return [{ ...node, id: `${node.tag} ${path}${node.key == null ? index : `=${node.key}`}` }];
  });
}

export function mount(root, view) {
  mounted = { root, view };
  redraw();
}

export function redraw() {
  if (scheduled) return;
  scheduled = true;
  queueMicrotask(() => {
    scheduled = false;
    const focused = document.activeElement;
    updateChildren(mounted.root, flatten([mounted.view()], ''));
    // Reordering an element takes its focus away.
    if (focused?.isConnected && focused !== document.activeElement) focused.focus({ preventScroll: true });
    // A removed element would send the focus back to the top of the page.
    else if (focused && !focused.isConnected) document.querySelector('main')?.focus({ preventScroll: true });
  });
}

function updateChildren(parent, children) {
  const wanted = new Set(children.map(child => child.id));
  const existing = new Map();
  for (const node of [...parent.childNodes]) {
    const id = described.get(node)?.id;
    if (wanted.has(id) && !existing.has(id)) existing.set(id, node);
    else node.remove();
  }
  let next = parent.firstChild;
  for (const child of children) {
    const node = existing.get(child.id) ?? create(child, parent);
    existing.delete(child.id);
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
    update(node, child);
  }
}

function create({ tag }, parent) {
  if (tag === TEXT) return document.createTextNode('');
  return tag === 'svg' || parent.namespaceURI === SVG ? document.createElementNS(SVG, tag) : document.createElement(tag);
}

function update(node, description) {
  const before = described.get(node)?.props ?? {};
  described.set(node, description);
  if (description.tag === TEXT) {
    if (node.textContent !== description.text) node.textContent = description.text;
    return;
  }
  // Children come first, because the value of a select refers to its options.
  updateChildren(node, description.children);
  for (const name of Object.keys({ ...before, ...description.props })) {
    const value = description.props[name];
    if (name === 'value') {
      if (node.value !== String(value)) node.value = value;
    } else if (value !== before[name]) {
      setProperty(node, name, value);
    }
  }
}

function setProperty(node, name, value) {
  if (name.startsWith('on')) node[name] = value ?? null;
  else if (name === 'fill') node.style.setProperty('--fill', value);
  else if (value == null || value === false) node.removeAttribute(name);
  else node.setAttribute(name, value === true ? '' : value);
}
