package s3

import (
	"encoding/xml"
	"reflect"
	"slices"

	"holdfast/bucket"
)

// This file compares the lifecycle documents of two times. One that is nil or cannot be read has no rule in force.

const (
	ruleEnabled  = "Enabled"
	ruleDisabled = "Disabled"
)

func rulesIn(text []byte) []bucket.Rule {
	var config bucket.Rules
	if xml.Unmarshal(text, &config) != nil {
		return nil
	}
	return config.Rules
}

// isAmong reports whether one of some rules does the same as an enabled one. A rule without an ID gets a new one each time that it is set.
func isAmong(r bucket.Rule, others []bucket.Rule) bool {
	return slices.ContainsFunc(others, func(other bucket.Rule) bool {
		other.ID = r.ID
		return reflect.DeepEqual(r, other)
	})
}

// RulesOnlyIn returns the IDs of the rules that are in force by one document, and not by another.
func RulesOnlyIn(text, other []byte) (ids []string) {
	others := rulesIn(other)
	for _, r := range rulesIn(text) {
		if r.Status == ruleEnabled && !isAmong(r, others) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// DisableRules returns a document in which the rules with some IDs are disabled.
func DisableRules(text []byte, ids []string) ([]byte, error) {
	if len(ids) == 0 {
		return text, nil
	}
	config := bucket.Rules{Rules: rulesIn(text)}
	for i, r := range config.Rules {
		if slices.Contains(ids, r.ID) {
			config.Rules[i].Status = ruleDisabled
		}
	}
	changed, err := encodeXML(lifecycleRoot, config)
	if err != nil {
		return nil, err
	}
	_, size := cutMinimumSize(text)
	return withMinimumSize(changed, size)
}
