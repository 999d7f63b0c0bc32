package remote

import (
	"encoding/csv"
	"encoding/json"
	"slices"
	"strings"

	"holdfast/internal/typed"
)

// This file splits the forms of a key file into records.

// recordsOf takes the first form in which a text has a key.
func recordsOf(text string) []record {
	if json.Valid([]byte(text)) {
		return jsonRecords(json.NewDecoder(strings.NewReader(text)))
	}
	for _, comma := range ",;\t|" {
		if rows := csvRecords(text, comma); slices.ContainsFunc(rows, record.hasKey) {
			return rows
		}
	}
	return lineRecords(text)
}

func isBrokenJSON(text string) bool {
	return strings.HasPrefix(strings.TrimSpace(text), "{") && !json.Valid([]byte(text))
}

// jsonRecords returns the texts of each object of valid JSON, at any depth.
func jsonRecords(d *json.Decoder) (all []record) {
	type level struct {
		record
		isObject bool
		name     *string // whose value comes next
	}
	open := []level{{}}
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		top := &open[len(open)-1]
		text, isText := token.(string)
		switch {
		case token == json.Delim('{') || token == json.Delim('['):
			top.name = nil
			open = append(open, level{isObject: token == json.Delim('{')})
		case token == json.Delim('}') || token == json.Delim(']'):
			all, open = append(all, top.record), open[:len(open)-1]
		case top.name != nil:
			top.record, top.name = append(top.record, newField(*top.name, text)), nil
		case top.isObject && isText:
			top.name = &text
		}
	}
	return all
}

// csvRecords returns the rows below the first one that names both halves of a key.
func csvRecords(text string, comma rune) (all []record) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.TrimLeadingSpace = comma, -1, true, comma != '\t'
	var header []string
	for row, err := r.Read(); err == nil; row, err = r.Read() {
		switch {
		case isHeader(row):
			header = row
		case header != nil && !strings.HasPrefix(row[0], "#"):
			all = append(all, rowRecord(header, row))
		}
	}
	return all
}

func isHeader(row []string) bool {
	return rowRecord(row, row).hasKey() && !strings.ContainsAny(strings.Join(row, ""), "=#")
}

// rowRecord returns nil for a row that does not fit the header, since its values may have slipped into other columns.
func rowRecord(header, row []string) (r record) {
	if len(row) > len(header) && strings.Join(row[len(header):], "") != "" {
		return nil
	}
	for i, name := range header[:min(len(header), len(row))] {
		r = append(r, newField(name, row[i]))
	}
	return r
}

// lineRecords returns the values of each section. After a colon, a console's page may have the value on the next line.
func lineRecords(text string) []record {
	all, awaited := []record{nil}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		section := &all[len(all)-1]
		a, assigns := typed.ParseAssignment(line)
		switch {
		case line == "" || typed.IsComment(line):
			continue
		case line[0] == '[':
			all = append(all, nil)
		case a.Opens:
			awaited = a.Name
			continue
		case assigns:
			*section = append(*section, newField(a.Name, a.Value))
		case awaited != "":
			*section = append(*section, newField(awaited, typed.ParseValue(line)))
		}
		awaited = ""
	}
	return all
}
