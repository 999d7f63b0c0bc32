// Package remedy has the form of a next step, and the rule that orders such steps. It knows no facts, so the package
// that has the facts declares a kind and chooses it. It stands on shell quoting alone.
package remedy
