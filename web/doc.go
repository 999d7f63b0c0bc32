// Package web serves the pages of holdfast ui, on loopback and under one secret address. It words and draws what
// the library has found, and holds no rule that protects data. It stands on web/overview for the facts,
// internal/language for the words, and internal/webpage and vault/view/browse for headers and downloads.
package web
