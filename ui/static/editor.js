const text = document.getElementById('text');

// Shows the numbers of the lines beside the text, and scrolls them with it.
const numbers = document.getElementById('numbers');
const scrollNumbers = () => { numbers.scrollTop = text.scrollTop; };
const numberLines = () => {
  // The empty lines at the end make up for the text's scroll bar.
  numbers.textContent = text.value.split('\n').map((_, i) => i + 1).join('\n') + '\n\n\n';
  scrollNumbers();
};
text.addEventListener('input', numberLines);
text.addEventListener('scroll', scrollNumbers);
numbers.hidden = false;
numberLines();

// Moves the cursor of the editor to the place of an error when its link is followed.
for (const link of document.querySelectorAll('a[data-line]')) {
  link.addEventListener('click', (event) => {
    event.preventDefault();
    const lines = text.value.split('\n');
    const start = lines.slice(0, link.dataset.line - 1).join('\n').length + (link.dataset.line > 1) + (link.dataset.column - 1);
    text.setSelectionRange(start, start + 1);
    text.blur();
    text.focus(); // scrolls to the cursor
  });
}
