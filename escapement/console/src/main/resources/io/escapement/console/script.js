// Everything works without this. It shows times in the viewer's zone, keeps pages new, and saves clicks.
const REFRESH_MILLIS = 5000;
const DOUBLE_CLICK_MILLIS = 1000;
const CLOCK = {hour: '2-digit', minute: '2-digit', hourCycle: 'h23'};

function localTimes(root) {
  for (const time of root.querySelectorAll('time')) {
    const at = new Date(time.dateTime);
    const today = at.toDateString() === new Date().toDateString();
    if ('relative' in time.dataset) {
      time.title = at.toLocaleString();
    } else if ('clock' in time.dataset) {
      time.textContent = at.toLocaleTimeString([], CLOCK);
    } else {
      time.textContent = today ? at.toLocaleTimeString() : at.toLocaleString();
    }
  }
  for (const bar of root.querySelectorAll('[data-at]')) {
    const title = bar.querySelector('title');
    title.textContent = title.textContent.replace(/^.*? UTC/, new Date(bar.dataset.at).toLocaleTimeString([], CLOCK));
  }
}

function copyButtons(root) {
  for (const code of root.querySelectorAll('[data-copy]')) {
    const button = document.createElement('button');
    button.type = 'button';
    button.className = 'copy';
    button.textContent = 'Copy';
    button.ariaLabel = 'Copy ' + code.textContent;
    button.addEventListener('click', async () => {
      await navigator.clipboard.writeText(code.textContent);
      button.textContent = 'Copied';
    });
    code.after(' ', button);
  }
}

function selection(form) {
  const page = form?.querySelector('[data-select-page]');
  if (!page) {
    return;
  }
  const boxes = [...form.querySelectorAll('[name=task]')];
  const update = event => {
    if (event?.target === page) {
      boxes.forEach(box => box.checked = page.checked);
    }
    page.checked = boxes.every(box => box.checked);
    const none = !form.querySelector(':checked');
    form.querySelectorAll('[name=change]').forEach(button => button.disabled = none);
  };
  page.parentElement.hidden = false;
  form.addEventListener('change', update);
  // Assigned, not added: a listener would keep each replaced list in memory.
  window.onpageshow = update;
  update();
}

async function load(url) {
  const answer = await fetch(url, {headers: {'X-Refresh': 'yes'}});
  if (!answer.ok) {
    throw new Error('status ' + answer.status);
  }
  return new DOMParser().parseFromString(await answer.text(), 'text/html');
}

function improve(root) {
  localTimes(root);
  copyButtons(root);
  selection(root.querySelector('#selection'));
  for (const form of root.querySelectorAll('[data-auto]')) {
    form.querySelector('button').hidden = true;
    form.addEventListener('change', () => form.submit());
  }
  for (const link of root.querySelectorAll('[data-inline]')) {
    link.addEventListener('click', event => {
      event.preventDefault();
      link.hidden = true;
      load(link.href).then(
        page => link.closest('section').append(page.querySelector('.payload')),
        () => location.assign(link.href));
    });
  }
}

function isEdited(field) {
  if (field.type === 'checkbox') {
    return field.checked !== field.defaultChecked;
  }
  return field.options
    ? field.selectedIndex !== Math.max(0, [...field.options].findIndex(one => one.defaultSelected))
    : field.value !== field.defaultValue;
}

// Whoever fills in a form or reads a stack trace or payload is not disturbed.
function isBusy(main) {
  return main.querySelector('.payload, details[open] pre') !== null
    || main.querySelector('input:focus, select:focus, :focus-visible') !== null
    || [...main.querySelectorAll('input, select')].some(isEdited)
    || !getSelection().isCollapsed;
}

async function refresh() {
  const main = document.getElementById('main');
  if (document.hidden || isBusy(main)) {
    return;
  }
  const page = await load(location.href);
  if (!isBusy(main)) {
    const message = main.querySelector('[role=status]');
    if (message) {
      page.querySelector('main').prepend(message);
    }
    for (const details of main.querySelectorAll('details')) {
      page.getElementById(details.id)?.toggleAttribute('open', details.open);
    }
    for (const part of ['header nav', 'main', 'footer']) {
      const next = page.querySelector(part);
      document.querySelector(part).replaceWith(next);
      improve(next);
    }
  }
}

function showStale() {
  document.querySelector('footer').textContent = 'This page could not be refreshed, and may be out of date.';
}

async function keepRefreshing() {
  await refresh().catch(showStale);
  setTimeout(keepRefreshing, REFRESH_MILLIS);
}

// A second click would run a schedule twice, or replace the result of the first.
function ignoreDoubleClick(event) {
  const form = event.target;
  if (form.method === 'post' && event.timeStamp - form.dataset.sentAt < DOUBLE_CLICK_MILLIS) {
    event.preventDefault();
  } else {
    form.dataset.sentAt = event.timeStamp;
  }
}

document.addEventListener('submit', ignoreDoubleClick);
improve(document);
if (document.body.dataset.live) {
  setTimeout(keepRefreshing, REFRESH_MILLIS);
}
