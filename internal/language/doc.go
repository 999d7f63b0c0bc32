// Package language reads language files, and makes HTML of their sentences. It does not know what the
// sentences are about. The web pages and the printed pages each have their own files.
package language
