package remote

import (
	"encoding/csv"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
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
	lines := lineRecords(text)
	if slices.ContainsFunc(lines, record.hasKey) {
		return lines
	}
	return lineRecords(withColons(text))
}

// withColons adds the colons that a console's page leaves out. A value follows its label on the same line, or on the next.
func withColons(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		space := max(0, strings.LastIndexAny(line, " \t"))
		switch {
		case isLabel(line):
			line += ":"
		case isLabel(line[:space]):
			line = line[:space] + ":" + line[space:]
		}
		out.WriteString(line + "\n")
	}
	return out.String()
}

func isLabel(text string) bool {
	of := newField(text, "").role()
	return slices.Contains([]role{accessRole, secretRole}, of) && words.MatchString(text)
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

var (
	// assignment matches a line of a shell, of PowerShell, of a configuration file, or of a console's page.
	assignment = regexp.MustCompile(`^(?:(?i:export\s+|set\s+|\$env:))?(\w[\w .-]*?)\s*([=:])(.*)$`)
	words      = regexp.MustCompile(`^[A-Za-z_ \t]+$`)
	inQuotes   = regexp.MustCompile(`^\s*(?:"([^"]*)"|'([^']*)')(?:\s*[#;].*|\s*)$`)
	comment    = regexp.MustCompile(`\s[#;].*$`)
)

// lineRecords returns the values of each section. After a colon, a console's page may have the value on the next line.
func lineRecords(text string) []record {
	all, awaited := []record{nil}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		section, m := &all[len(all)-1], assignment.FindStringSubmatch(line)
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
			continue
		case line[0] == '[':
			all = append(all, nil)
		case m != nil && m[2] == ":" && m[3] == "":
			awaited = m[1]
			continue
		case m != nil:
			*section = append(*section, newField(m[1], unquoted(m[3])))
		case awaited != "":
			*section = append(*section, newField(awaited, unquoted(line)))
		}
		awaited = ""
	}
	return all
}

// unquoted returns a value without its quotes, and without a comment after it. A comment begins after a space.
func unquoted(value string) string {
	if m := inQuotes.FindStringSubmatch(value); m != nil {
		return m[1] + m[2]
	}
	if trimmed := strings.TrimSpace(value); len(trimmed) > 1 && strings.ContainsAny(trimmed[:1], "#;") && trimmed[1] != ' ' {
		value = trimmed // a secret may begin with such a sign
	}
	return strings.Trim(comment.ReplaceAllString(value, ""), " \t\"'")
}

// quoted protects a value that would otherwise seem to end in a comment.
func quoted(value string) string {
	switch {
	case unquoted(value) == value:
		return value
	case strings.Contains(value, `"`):
		return "'" + value + "'"
	}
	return `"` + value + `"`
}
