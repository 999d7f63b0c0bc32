package s3

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"holdfast/bucket/checksum"
)

// Limits of XML in requests.
const (
	maxSettingsXML = 64 << 10
	maxRulesXML    = 512 << 10
	maxListXML     = 4 << 20 // the keys to delete, or the parts to join
	maxXMLDepth    = 8
	maxXMLElements = 100_000
	xmlCost        = 4 // bytes of memory for each byte of XML
)

// readBody returns a verified body that is not an object's content. The caller has checked the rights.
func (c *call) readBody(limit int64, expected checksum.Expected) ([]byte, error) {
	tooLong := func() error {
		return refuse(http.StatusBadRequest, "MaxMessageLengthExceeded", "The body of this request may have %d bytes.", limit)
	}
	size := c.signed.Length
	if size > limit {
		return nil, tooLong()
	} else if size < 0 {
		size = limit
	}
	p, err := c.collect(checksum.NewReader(c.signed.Body, expected, c.signed.Trailer), int(size)+1, xmlCost*size)
	c.reserved.release()
	switch c.reserved = p.held; {
	case int64(len(p.data)) > size:
		return nil, tooLong()
	case err != io.EOF:
		return nil, err
	}
	return p.data, nil
}

// readOptionalXML leaves into as it is if the body is empty.
func (c *call) readOptionalXML(root string, limit int64, into any) (given bool, err error) {
	expected, err := checksum.Expect(c.signed.Header)
	if err != nil {
		return false, err
	}
	body, err := c.readBody(limit, expected)
	if err != nil || len(body) == 0 {
		return false, err
	}
	return true, decodeXML(body, root, into)
}

func (c *call) readXML(root string, limit int64, into any) error {
	given, err := c.readOptionalXML(root, limit, into)
	if err == nil && !given {
		return malformed("The body must be a %s document.", root)
	}
	return err
}

// decodeXML is xml.Unmarshal, but it refuses what that would drop: unknown and repeated elements.
func decodeXML(text []byte, root string, into any) error {
	if err := checkXML(text, root, reflect.TypeOf(into).Elem()); err != nil {
		return err
	}
	if err := xml.Unmarshal(text, into); err != nil {
		return malformed("The %s document has an invalid value: %.200q.", root, err)
	}
	return nil
}

// element is an open XML element.
type element struct {
	fields reflect.Type
	seen   []string // the children that may occur only once
}

func checkXML(text []byte, root string, fields reflect.Type) error {
	var open []element
	decoder, count := xml.NewDecoder(bytes.NewReader(text)), 0
	for {
		token, err := decoder.Token()
		if err == io.EOF && count > 0 {
			return nil
		} else if err != nil {
			return malformed("The body is not well-formed XML.")
		}
		switch t := token.(type) {
		case xml.Directive:
			return malformed("The document must not have a DOCTYPE.")
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.StartElement:
			switch count++; {
			case len(open) == maxXMLDepth || count > maxXMLElements:
				return malformed("A document may have %d elements, at a depth of %d.", maxXMLElements, maxXMLDepth)
			case len(open) > 0:
				if fields, err = open[len(open)-1].child(t.Name.Local); err != nil {
					return err
				}
			case count > 1 || t.Name.Local != root:
				return malformed("The body must be one %s document.", root)
			}
			open = append(open, element{fields: fields})
		}
	}
}

// child returns the type that holds a child of the element.
func (e *element) child(name string) (reflect.Type, error) {
	t, found := fieldFor(e.fields, name)
	if !found {
		return nil, notImplemented("element", name)
	}
	if t.Kind() != reflect.Slice {
		if slices.Contains(e.seen, name) {
			return nil, malformed("The element %s is given twice.", name)
		}
		e.seen = append(e.seen, name)
	}
	for t.Kind() == reflect.Slice || t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t, nil
}

func fieldFor(t reflect.Type, name string) (reflect.Type, bool) {
	if t.Kind() != reflect.Struct {
		return nil, false
	}
	for f := range t.Fields() {
		tag, option, _ := strings.Cut(f.Tag.Get("xml"), ",")
		switch {
		case f.Anonymous:
			if inner, found := fieldFor(f.Type, name); found {
				return inner, true
			}
		case !f.IsExported() || f.Name == "XMLName":
		case tag == name, tag == "" && f.Name == name && option != "any", option == "any" && strings.HasPrefix(name, f.Name):
			return f.Type, true
		}
	}
	return nil, false
}
