package jobs

import (
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/notify"
	"holdfast/internal/typed"
)

// values converts what the decoder found. Its errors never quote the value.
func (k key) values(v any) (out []string, err error) {
	items, many := v.([]any)
	switch {
	case k.form == boolean:
		if _, ok := v.(bool); !ok {
			return nil, errors.New("write true or false, without quotes")
		}
		return []string{fmt.Sprint(v)}, nil
	case k.form == words && !many:
		return nil, errors.New(`write the program and its arguments as a list, such as ["pg_dump", "shop"]`)
	case many && k.name == "schedule":
		parts, err := key{form: list}.values(v)
		return []string{strings.Join(parts, "; ")}, err
	case many && k.form != list && k.form != words:
		return nil, errors.New("write one value, not a list")
	case !many:
		items = []any{v}
	}
	for _, item := range items {
		s, ok := item.(string)
		if n, number := item.(int64); number {
			s, ok = fmt.Sprint(n), true
		}
		if !ok {
			return nil, errors.New("write a text in quotes, or a whole number")
		}
		if strings.HasPrefix(k.name, "notify.") && !k.runs && !k.file {
			s = typed.Trim(s)
		}
		if err := k.check(s); err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

func (k key) check(value string) error {
	mayBeEmpty := k.form == words || k.name == "keep.group-by" || strings.HasPrefix(k.name, "notify.")
	switch {
	case strings.TrimSpace(value) == "" && !mayBeEmpty:
		return errors.New("the value is empty; give one, or leave the key out")
	case k.file && strings.ContainsFunc(value, func(r rune) bool { return r < ' ' }):
		return errors.New(`the value has a control character; put a path with backslashes in single quotes, such as 'C:\new'`)
	case k.form == address && value != "":
		return notify.CheckURL(value)
	}
	return nil
}
