// Package announce keeps the signed cards by which paired machines tell each other their addresses. It does not know
// which keys are trusted, or how cards travel. It stands on package reach; docs/spec/friend.md has the rules.
package announce
