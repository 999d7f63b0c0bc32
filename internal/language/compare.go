package language

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// Check returns an error for each sentence that a language lacks, has besides those of English, or has with
// other commands or values. A plural form must have those of its plain key.
func Check(files fs.FS) error {
	english, err := Load(files, English)
	want := english.marks()
	for _, tag := range Tags(files) {
		f, unread := Load(files, tag)
		err = errors.Join(err, unread)
		if f.Direction != "ltr" && f.Direction != "rtl" || (f.Notice == "") != (tag == English) {
			err = errors.Join(err, fmt.Errorf("%s lacks its direction or notice", tag))
		}
		got := f.marks()
		for key, marks := range got {
			plain, _, _ := strings.Cut(key, "/")
			if w, ok := want[plain]; !ok || !slices.Equal(w, marks) {
				err = errors.Join(err, fmt.Errorf("%s: %s differs from English", tag, key))
			}
		}
		for key := range want {
			if _, ok := got[key]; !ok && !strings.Contains(key, "/") {
				err = errors.Join(err, fmt.Errorf("%s lacks %s", tag, key))
			}
		}
	}
	return err
}

// marks returns the sorted commands and values of each sentence and step.
func (f File) marks() map[string][]string {
	all := map[string]string{}
	maps.Copy(all, f.Text)
	for key, steps := range f.Steps {
		for i, step := range steps {
			all[fmt.Sprint(key, " ", i)] = step
		}
	}
	marks := map[string][]string{}
	for key, text := range all {
		marks[key] = slices.Sorted(slices.Values(markup.FindAllString(text, -1)))
	}
	return marks
}
