package s3

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"holdfast/bucket/accesskeys"
)

// parsePolicy returns what a policy opens in a bucket. It refuses the whole policy unless each part lets everyone read or list.
func parsePolicy(text []byte, bucket string) ([]opening, error) {
	if !utf8.Valid(text) || !json.Valid(text) {
		return nil, badPolicy("The policy is not JSON.")
	}
	p := policyReader{resource: "arn:aws:s3:::" + bucket}
	top := p.fields("The policy", text, "Version", "Id", "Statement")
	if version := top["Version"]; version != nil {
		p.expect("Version", version, "2012-10-17", "2008-10-17")
	}
	for _, statement := range oneOrMany[json.RawMessage](&p, "Statement", top["Statement"]) {
		p.statement(statement)
	}
	if p.err != nil {
		return nil, p.err
	}
	return p.openings, nil
}

func badPolicy(format string, args ...any) error {
	return refuse(http.StatusBadRequest, "MalformedPolicy", format, args...)
}

// policyReader goes on after a fault, and keeps the first one.
type policyReader struct {
	resource string // the bucket's ARN
	openings []opening
	err      error
}

func (p *policyReader) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

func (p *policyReader) unsupported(what, value string) {
	p.fail(refuse(http.StatusNotImplemented, "NotImplemented", "The policy is refused because of %s %.100q. "+
		"A policy may only let everyone read or list a bucket or a prefix. "+
		"For public files, start the gateway with --anonymous, and allow s3:GetObject, as `mc anonymous set download ALIAS/BUCKET` does. "+
		"For uploads, use presigned links, or make an access key with `holdfast s3 key add NAME --allow write:BUCKET`.", what, value))
}

// fields reads an object. Unlike json.Unmarshal, it drops no field that is unknown or repeated.
func (p *policyReader) fields(what string, text json.RawMessage, known ...string) map[string]json.RawMessage {
	found, d := map[string]json.RawMessage{}, json.NewDecoder(bytes.NewReader(text))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		p.fail(badPolicy("%s must be a JSON object.", what))
	}
	for p.err == nil && d.More() {
		var value json.RawMessage
		t, err := d.Token()
		name := fmt.Sprint(t)
		if err != nil || d.Decode(&value) != nil || found[name] != nil {
			p.fail(badPolicy("The field %.100q is given twice.", name))
		} else if !slices.Contains(known, name) {
			p.unsupported("the field", name)
		}
		found[name] = value
	}
	return found
}

// oneOrMany reads a value, or a list of at least one.
func oneOrMany[T any](p *policyReader, field string, text json.RawMessage) (all []T) {
	if !bytes.HasPrefix(text, []byte("[")) {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}
	var given []*T
	if json.Unmarshal(text, &given) != nil || len(given) == 0 || slices.Contains(given, nil) {
		p.fail(badPolicy("%s is missing, empty or of the wrong type.", field))
		return nil
	}
	for _, value := range given {
		all = append(all, *value)
	}
	return all
}

func (p *policyReader) expect(field string, text json.RawMessage, allowed ...string) {
	for _, value := range oneOrMany[string](p, field, text) {
		if !slices.Contains(allowed, value) {
			p.unsupported("the "+field, value)
		}
	}
}

// pattern reads a key, or a prefix with * after it.
func (p *policyReader) pattern(text string) (prefix string, exact bool) {
	prefix, open := strings.CutSuffix(text, "*")
	if strings.ContainsAny(prefix, "*?") || strings.Contains(prefix, "${") {
		p.unsupported("the pattern", text)
	}
	return prefix, !open
}

func (p *policyReader) statement(text json.RawMessage) {
	s := p.fields("A statement", text, "Sid", "Effect", "Principal", "Action", "Resource", "Condition")
	p.expect("Effect", s["Effect"], "Allow")
	principal := s["Principal"]
	if bytes.HasPrefix(principal, []byte("{")) {
		principal = p.fields("Principal", principal, "AWS")["AWS"]
	}
	p.expect("Principal", principal, "*")
	objects, wholeBucket := p.resources(s["Resource"])
	listings, before := p.listings(s["Condition"]), len(p.openings)
	for _, action := range oneOrMany[string](p, "Action", s["Action"]) {
		switch name := strings.ToLower(action); {
		case s["Condition"] != nil && name != "s3:listbucket":
			p.unsupported("a condition on the action", action)
		case name == "s3:getobject", name == "s3:getobjectversion":
			p.openings = append(p.openings, objects...)
			objects = nil // a repeated action adds nothing
		case name != "s3:listbucket" && name != "s3:getbucketlocation":
			p.unsupported("the action", action)
		case wholeBucket && name == "s3:listbucket":
			p.openings = append(p.openings, listings...)
			listings = nil
		case wholeBucket:
			p.openings = append(p.openings, opening{})
		}
	}
	if len(p.openings) == before {
		p.fail(badPolicy("No action of a statement applies to its resources. Objects are %s/*, and the bucket is %[1]s.", p.resource))
	}
}

func (p *policyReader) resources(text json.RawMessage) (objects []opening, wholeBucket bool) {
	for _, resource := range oneOrMany[string](p, "Resource", text) {
		if key, inside := strings.CutPrefix(resource, p.resource+"/"); inside {
			prefix, exact := p.pattern(key)
			objects = append(objects, opening{accesskeys.Read, prefix, exact})
		} else if wholeBucket = true; resource != p.resource {
			p.fail(badPolicy("The resource %.100q is neither %s nor below it.", resource, p.resource))
		}
	}
	return objects, wholeBucket
}

// listings reads a condition on s3:prefix. A listing of one prefix shows all keys below it, so longer prefixes are opened too.
func (p *policyReader) listings(condition json.RawMessage) (all []opening) {
	if condition == nil {
		return []opening{{action: accesskeys.List}}
	}
	tests := p.fields("Condition", condition, "StringEquals", "StringLike")
	if len(tests) != 1 {
		p.unsupported("the condition", string(condition))
	}
	for operator, test := range tests {
		for _, value := range oneOrMany[string](p, "s3:prefix", p.fields(operator, test, "s3:prefix")["s3:prefix"]) {
			prefix, exact := p.pattern(value)
			if !exact && operator == "StringEquals" { // where * is no wildcard
				prefix = value
			}
			all = append(all, opening{action: accesskeys.List, prefix: prefix})
		}
	}
	return all
}
