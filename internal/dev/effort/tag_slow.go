//go:build slow

package effort

const hasSlowTag = true
