package typed

import (
	"bytes"
	"errors"
	"html"
	"io"

	"holdfast/internal/lazy"
)

// ErrCard says that a page was made without a text.
var ErrCard = errors.New("it is a guardian's card, which holds no secret")

// Embed returns an HTML element that is not shown and carries a text for ReadOrPage. It
// belongs near the beginning of a page. An empty text marks a page that holds no secret.
func Embed(text string) string {
	return `<pre id="holdfast-text" hidden>` + "\n" + html.EscapeString(text) + "</pre>"
}

// embedded finds what Embed wrote, also after a browser has saved the page again.
var embedded = lazy.Regexp(`<pre id="holdfast-text"[^>]*>([^<]*)</pre>`)

// ReadOrPage is Read for a text that may also come as the page that was made for printing it.
// Of such a page it returns the embedded text, which must end within the limit.
func ReadOrPage(r io.Reader, limit int64) ([]byte, error) {
	var head bytes.Buffer
	p, err := Read(io.TeeReader(r, &head), limit)
	if err != nil && !errors.Is(err, ErrLong) {
		return nil, err
	}
	found := embedded().FindStringSubmatch(Text(head.Bytes()))
	if found == nil {
		return p, err
	}
	text := bytes.TrimSpace([]byte(html.UnescapeString(found[1])))
	if len(text) == 0 {
		return nil, ErrCard
	}
	return text, nil
}
