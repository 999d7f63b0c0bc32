package s3

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"holdfast/bucket"
	"holdfast/bucket/checksum"
)

const (
	xmlDeclaration = xml.Header
	namespace      = "http://s3.amazonaws.com/doc/2006-03-01/"
	timeLayout     = "2006-01-02T15:04:05.000Z"
)

// document builds a response. Package xml would silently replace the control characters in a key.
type document struct {
	text []byte
	path []string // the open elements
}

func newDocument(root string) *document { return newDocumentIn(namespace, root) }

func newDocumentIn(namespace, root string) *document {
	d := &document{text: append(make([]byte, 0, 512), xmlDeclaration...)}
	d.openWith(root, ` xmlns="`+namespace+`"`)
	return d
}

func (d *document) open(name string) { d.openWith(name, "") }

func (d *document) openWith(name, attributes string) {
	d.text = append(append(append(append(d.text, '<'), name...), attributes...), '>')
	d.path = append(d.path, name)
}

func (d *document) close() {
	last := len(d.path) - 1
	d.text, d.path = append(append(append(d.text, "</"...), d.path[last]...), '>'), d.path[:last]
}

// finish closes all elements.
func (d *document) finish() []byte {
	for len(d.path) > 0 {
		d.close()
	}
	return d.text
}

func (d *document) write(value string) {
	for _, r := range value {
		switch {
		case r == '&':
			d.text = append(d.text, "&amp;"...)
		case r == '<':
			d.text = append(d.text, "&lt;"...)
		case r == '>':
			d.text = append(d.text, "&gt;"...)
		case r == '"':
			d.text = append(d.text, "&quot;"...)
		case r < ' ':
			d.text = fmt.Appendf(d.text, "&#x%X;", r)
		default:
			d.text = utf8.AppendRune(d.text, r)
		}
	}
}

func (d *document) add(name, value string) {
	d.open(name)
	d.write(value)
	d.close()
}

// optional adds an element unless its value is empty.
func (d *document) optional(name, value string) {
	if value != "" {
		d.add(name, value)
	}
}

func (d *document) number(name string, n int64) { d.add(name, strconv.FormatInt(n, 10)) }
func (d *document) count(name string, n int)    { d.add(name, strconv.Itoa(n)) }
func (d *document) flag(name string, b bool)    { d.add(name, strconv.FormatBool(b)) }
func (d *document) etag(t bucket.ETag)          { d.add("ETag", quoted(t)) }

func (d *document) time(name string, t time.Time) {
	d.open(name)
	d.text = t.UTC().AppendFormat(d.text, timeLayout)
	d.close()
}

func (d *document) user(element, name string) {
	d.open(element)
	d.add("ID", name)
	d.add("DisplayName", name)
	d.close()
}

func (d *document) sum(s checksum.Sum) {
	if s.Kind != checksum.None {
		d.add("Checksum"+s.Kind.String(), s.String())
	}
}

func (d *document) sumAndType(s checksum.Sum) {
	d.sum(s)
	d.optional("ChecksumType", s.Type().String())
}

func quoted(t bucket.ETag) string { return `"` + t.String() + `"` }

// escapePath percent-encodes all but slashes and unreserved characters.
func escapePath(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(url.QueryEscape(s), "+", "%20"), "%2F", "/")
}

// encodeXML returns a configuration as it is stored and sent.
func encodeXML(root string, value any) ([]byte, error) {
	text := bytes.NewBufferString(xmlDeclaration)
	err := xml.NewEncoder(text).EncodeElement(value, xml.StartElement{Name: xml.Name{Space: namespace, Local: root}})
	return text.Bytes(), err
}

func (c *call) reply(d *document) error { return c.send(http.StatusOK, d.finish()) }

func (c *call) send(status int, text []byte) error { return c.sendAs("application/xml", status, text) }

func (c *call) sendAs(contentType string, status int, text []byte) error {
	c.set("Content-Type", contentType)
	c.set("Content-Length", strconv.Itoa(len(text)))
	c.begin(status)
	if c.request.Method == http.MethodHead {
		return nil
	}
	return c.deliver(text)
}
