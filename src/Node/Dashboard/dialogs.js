'use strict';
// Modal dialogs: the token prompt, and the confirmation of an action.

// Resolves to true if the form is submitted, and to false if it is dismissed or replaced by another dialog.
function ask(title, text, field, ...buttons) {
  const dialog = $('question');
  dialog.oncancel?.();
  return new Promise(resolve => {
    const done = isSubmitted => { dialog.oncancel = null; dialog.close(); resolve(isSubmitted); };
    dialog.replaceChildren(h('form', { onsubmit: event => { event.preventDefault(); done(true); }, onreset: () => done(false) },
      h('h2', {}, title), h('p', {}, text), field, h('menu', {}, buttons)));
    dialog.oncancel = () => done(false);
    dialog.showModal();
  });
}

// Concurrent requests share one prompt.
let signingIn = null;
function signIn(text) {
  const input = h('input', { type: 'password', name: 'token', required: '', autocomplete: 'current-password', 'aria-label': 'Access token' });
  // The timer lets the browser finish closing a dismissed dialog before the next one opens.
  return signingIn ??= ask('Sign in', text, input, h('button', { class: 'go' }, 'Sign in')).then(async isSubmitted => {
    if (isSubmitted) sessionStorage.setItem(tokenItem, input.value);
    else await new Promise(resolve => setTimeout(resolve));
    signingIn = null;
  });
}

// Resolves to the request body, or to null if the operator cancels.
async function confirmAction(action, cluster) {
  const option = id => h('option', { value: id }, `${id} (primary: ${cluster.partitions.find(({ partition }) => partition === id).primary})`);
  const choice = action.partitions && h('select', {}, action.partitions.map(option));
  const isConfirmed = await ask(action.name, action.effect, choice && cluster.partitions.length > 1 ? h('label', {}, 'Partition ', choice) : null,
    h('button', { type: 'reset' }, 'Cancel'), h('button', { class: action.isDangerous ? 'danger' : 'go' }, action.name));
  return isConfirmed ? { ...action.body, ...(choice ? { partition: Number(choice.value) } : {}) } : null;
}
