package sigv4

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// policy is what the signer of a form allows.
type policy struct {
	expiration time.Time
	conditions []condition
	size       sizeRange
}

type sizeRange struct{ least, most int64 }

func anySize() sizeRange { return sizeRange{0, math.MaxInt64} }

type condition struct {
	field  string // as a key of http.Header
	value  string
	prefix bool
}

// term is a string of a condition, or a number as it was written.
type term string

func (t *term) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		return json.Unmarshal(text, (*string)(t))
	}
	return json.Unmarshal(text, (*json.Number)(t))
}

func invalidPolicy(format string, args ...any) error {
	return badRequest("InvalidPolicyDocument", "Invalid Policy: "+format, args...)
}

func parsePolicy(encoded string) (policy, error) {
	text, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return policy{}, invalidPolicy("It is not in Base64.")
	}
	// Policies have two escapes that JSON lacks. A map keeps the case of the names, which matters.
	text = []byte(strings.NewReplacer(`\\`, `\\`, `\$`, `$`, `\v`, `\u000b`).Replace(string(text)))
	var document map[string]json.RawMessage
	var conditions []json.RawMessage
	p := policy{size: anySize()}
	switch {
	case json.Unmarshal(text, &document) != nil || len(document) != 2:
		return policy{}, invalidPolicy(`It must be a JSON object with "expiration" and "conditions".`)
	case json.Unmarshal(document["expiration"], &p.expiration) != nil || p.expiration.IsZero():
		return policy{}, invalidPolicy(`"expiration" must be a time such as 2026-03-14T18:00:00Z.`)
	case json.Unmarshal(document["conditions"], &conditions) != nil || len(conditions) == 0:
		return policy{}, invalidPolicy(`"conditions" must be a list that is not empty.`)
	}
	for _, c := range conditions {
		if !p.add(c) {
			return policy{}, invalidPolicy("The condition %.100q is not valid.", c)
		}
	}
	return p, nil
}

// add reports whether a condition is valid.
func (p *policy) add(text json.RawMessage) bool {
	var exact map[string]term
	if json.Unmarshal(text, &exact) == nil {
		for _, field := range slices.Sorted(maps.Keys(exact)) {
			p.conditions = append(p.conditions, condition{field: http.CanonicalHeaderKey(field), value: string(exact[field])})
		}
		return len(exact) > 0
	}
	var terms []term
	if json.Unmarshal(text, &terms) != nil || len(terms) != 3 {
		return false
	}
	switch operator := strings.ToLower(string(terms[0])); operator {
	case "eq", "starts-with":
		field, ok := strings.CutPrefix(string(terms[1]), "$")
		p.conditions = append(p.conditions, condition{http.CanonicalHeaderKey(field), string(terms[2]), operator != "eq"})
		return ok
	case "content-length-range":
		least, leastErr := strconv.ParseUint(string(terms[1]), 10, 63)
		most, mostErr := strconv.ParseUint(string(terms[2]), 10, 63)
		p.size = sizeRange{max(p.size.least, int64(least)), min(p.size.most, int64(most))}
		return leastErr == nil && mostErr == nil && p.size.least <= p.size.most
	}
	return false
}

// check wants every condition to hold, and every field to have a condition.
func (p policy) check(fields http.Header, now time.Time) error {
	const refused = "Invalid according to Policy: "
	if now.After(p.expiration) {
		return forbidden("AccessDenied", refused+"Policy expired.")
	}
	covered := map[string]bool{"Policy": true, "X-Amz-Signature": true}
	for _, c := range p.conditions {
		if !c.holds(fields.Get(c.field)) {
			return forbidden("AccessDenied", refused+"Policy Condition failed for the field %.100q.", strings.ToLower(c.field))
		}
		covered[c.field] = true
	}
	for field := range fields {
		if !covered[field] {
			return forbidden("AccessDenied", refused+"Extra input fields: %.100s", strings.ToLower(field))
		}
	}
	return nil
}

func (c condition) holds(value string) bool {
	switch {
	case !c.prefix:
		return value == c.value
	case c.field == "Content-Type": // browsers take the last of a list, as in "image/png,text/html"
		return !slices.ContainsFunc(strings.Split(value, ","), func(s string) bool { return !strings.HasPrefix(strings.TrimSpace(s), c.value) })
	}
	return strings.HasPrefix(value, c.value)
}
