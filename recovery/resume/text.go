package resume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
	"holdfast/internal/system/linkguard"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// fillIn begins a value that the owner has to supply.
const fillIn = "FILL IN"

const preface = `# What a lost machine did. Nothing runs this file.
# A thief may have written it. Read every line, and delete what you do not want.
# Replace each value that begins with ` + fillIn + `, or delete its line.
# Load each database before you resume the job of its dump. Then run:
#     holdfast setup --resume THIS-FILE --take-over
`

// Lines returns the item as TOML, in full. All that a terminal would not show as it is, is escaped.
func (item Item) Lines() (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if len(item.Notify) > 0 {
		add("[notify]")
	}
	for _, k := range item.Notify {
		add("%s = %s", strings.TrimPrefix(k.Name, settings.RoutePrefix), valueOf(k))
	}
	for _, j := range item.Jobs {
		add("[jobs.%s]", j.Name)
		for _, k := range j.Keys {
			add("%s = %s", k.Name, valueOf(k))
		}
	}
	for _, c := range item.Copies {
		add("[[copies]]")
		add("address = %s", quote(c.Address))
		if c.Name != "" {
			add("name = %s", quote(c.Name))
		}
		add("locked = %t", c.Locked)
		if c.Upload != 0 {
			add("upload-bytes-per-second = %d", c.Upload)
		}
		if c.OverdueAfter != 0 {
			add("overdue-after-seconds = %d", c.OverdueAfter)
		}
	}
	for _, k := range item.AccessKeys {
		add("[[access-keys]]")
		add("name = %s", quote(k.Name))
		add("rights = %s", quoteAll(k.Rights))
		add("create-buckets = %t", k.CreateBuckets)
		add("no-derived-locks = %t", k.NoDerivedLocks)
	}
	return lines
}

func valueOf(k settings.Key) string {
	values := k.Values
	if k.Withheld {
		values = []string{strings.Join(append([]string{fillIn}, k.Values...), ": ")}
	}
	switch {
	case jobs.TakesList(k.Name) || len(values) != 1:
		return quoteAll(values)
	case jobs.TakesBoolean(k.Name) && (values[0] == "true" || values[0] == "false"):
		return values[0]
	}
	return quote(values[0])
}

func quoteAll(values []string) string {
	var quoted []string
	for _, v := range values {
		quoted = append(quoted, quote(v))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// quote returns a basic string of TOML. Its library would leave characters that reverse or hide text as they are.
func quote(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteString(`\` + string(r))
		case unicode.IsPrint(r):
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, `\U%08X`, r)
		}
	}
	return `"` + b.String() + `"`
}

// Text returns the file in which an owner reviews some items. ParseReviewed reads it.
func Text(items []Item) string {
	var b strings.Builder
	b.WriteString(preface)
	for _, item := range items {
		if lines := item.Lines(); len(lines) > 0 {
			b.WriteString("\n" + strings.Join(lines, "\n") + "\n")
		}
		if len(item.Copies) > 0 && strings.HasPrefix(item.Copies[0].Address, "s3:") {
			b.WriteString("key-file = \"\" # the file with the bucket's key\n")
		}
		if len(item.Copies) > 0 && strings.HasPrefix(item.Copies[0].Address, "friend:") {
			b.WriteString("key-file = \"\" # the file with your friend's line from: holdfast offsite keep --new-line\n")
		}
	}
	return b.String()
}

var notInFileNames = lazy.Regexp(`[^A-Za-z0-9]+`)

// WriteReview writes Text into a new file, which is named after a host. It never replaces a file, which the owner may have edited.
func (b Book) WriteReview(host string, items []Item) (file string, err error) {
	stem := strings.Trim(notInFileNames().ReplaceAllString(host[:min(len(host), 40)], "-"), "-")
	if stem == "" {
		stem = "machine"
	}
	for n, name := 2, stem; ; n, name = n+1, fmt.Sprintf("%s-%d", stem, n) {
		if file, err = filepath.Abs(filepath.Join(Dir(b.Home), name+".toml")); err != nil {
			return "", err
		}
		f, err := linkguard.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return "", err
		}
		_, err = f.WriteString(Text(items))
		return file, errors.Join(err, f.Close())
	}
}
