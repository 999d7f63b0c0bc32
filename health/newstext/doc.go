// Package newstext words a vault's news and requests. It prints nothing.
package newstext
