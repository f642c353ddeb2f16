// @ts-check
// The fields of forms.

import { h, redraw } from './dom.js';

/** @typedef {Record<string, string>} Values */
/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {string} [initial] the default is the first choice, or an empty text
 * @property {Values} [choices] the label of each value
 * @property {string} [hint]
 * @property {boolean} [required]
 * @property {boolean | string[]} [ifChanged] whether the initial value is left out of the request, or the other fields
 *   that must be unchanged too for that
 * @property {string} [repeats] the field whose value must be typed again here
 * @property {(values: Values) => boolean} [when] whether the field applies
 * @property {(value: string, values: Values) => Values} [sends] what the request carries in place of the value
 * @property {object} [attributes]
 */

/** @param {Field[]} fields */
export const initialValues = fields => Object.fromEntries(fields.map(field => [field.name, field.initial ?? Object.keys(field.choices ?? {})[0] ?? '']));

/**
 * @param {Field[]} fields
 * @param {Values} values
 */
export const applicable = (fields, values) => fields.filter(field => field.when?.(values) ?? true);

/**
 * What a request carries. Spaces around a value are dropped, except in a password.
 * @param {Field[]} fields
 * @param {Values} values
 */
export function submitted(fields, values) {
  const initial = initialValues(fields);
  const unchanged = (/** @type {string} */ name) => values[name] === initial[name];
  return Object.fromEntries(applicable(fields, values)
    .filter(({ name, repeats, ifChanged }) => !repeats && !(ifChanged && [name, ...(ifChanged === true ? [] : ifChanged)].every(unchanged)))
    .flatMap(({ name, sends }) => Object.entries(sends?.(values[name], values) ?? { [name]: name === 'password' ? values[name] : values[name].trim() })));
}

/**
 * @param {Field} field
 * @param {Values} values receives what is typed
 * @param {string} [error]
 */
export function fieldView({ name, label, choices, hint, required, attributes }, values, error) {
  const onchange = (/** @type {{ target: HTMLInputElement }} */ event) => {
    values[name] = event.target.value;
    redraw();
  };
  const common = { name, required, value: values[name], 'aria-invalid': error ? 'true' : null, oninput: onchange, onchange };
  return h('label.field', { key: name }, label,
    choices
      ? h('select', common, Object.entries(choices).map(([value, text]) => h('option', { key: value, value }, text)))
      : h('input', { type: 'text', autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', ...attributes, ...common }),
    error && h('span.error', { role: 'alert' }, error),
    hint && h('span.note', {}, hint));
}
