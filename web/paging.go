package web

import (
	"net/http"
	"strconv"
)

// pageRows is the length of one page of a list.
const pageRows = 50

// pager leads to the other pages of a list. An empty URL says that there is none.
type pager struct{ Previous, Next string }

// paged is one page of a list.
type paged[T any] struct {
	Rows  []T
	Total int
	Pager pager
}

// skipOf reads how many rows of a list come before this page. What is no number is the first page.
func skipOf(r *http.Request, list string) int {
	skip, _ := strconv.ParseInt(r.URL.Query().Get(list), 10, 31)
	return max(int(skip), 0)
}

func pagerOf(r *http.Request, list string, skip, rows int, more bool) (p pager) {
	at := func(skip int) string {
		q := r.URL.Query()
		q.Set(list, strconv.Itoa(skip))
		return "?" + q.Encode()
	}
	if skip > 0 {
		p.Previous = at(max(skip-rows, 0))
	}
	if more {
		p.Next = at(skip + rows)
	}
	return p
}

// pageOf cuts the page that the request asks for out of a list, and makes its rows.
func pageOf[T, R any](r *http.Request, list string, rows int, all []T, row func(T) R) paged[R] {
	skip := min(skipOf(r, list), len(all))
	end := min(skip+rows, len(all))
	p := paged[R]{Total: len(all), Pager: pagerOf(r, list, skip, rows, end < len(all))}
	for _, one := range all[skip:end] {
		p.Rows = append(p.Rows, row(one))
	}
	return p
}

func same[T any](v T) T { return v }
