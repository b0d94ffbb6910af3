package recommender

import (
	"fmt"
	"math/rand/v2"

	r "faultlab/nodes/designs/recommender"
)

const (
	people = 600 // the workload divides them evenly among its clients, and leaves out the remainder
	themes = 8
)

// tastes holds the users' true preferences, which determine their clicks. The nodes can learn them only from clicks.
type tastes struct {
	theme  [r.Items]int     // the theme of each item
	appeal [r.Items]float64 // each item's click probability for users who like its theme
	likes  [people][themes]bool
}

// newTastes always returns the same tastes, so that the workload and the checkers agree on them.
func newTastes() *tastes {
	t, g := &tastes{}, rand.New(rand.NewPCG(1, 5))
	for place, item := range g.Perm(r.Items) {
		t.theme[item] = place % themes
		t.appeal[item] = 0.25 + float64(0.35*g.Float64()) // the conversion keeps arm64 from fusing the two operations
	}
	for i := range t.likes {
		for _, theme := range g.Perm(themes)[:2] {
			t.likes[i][theme] = true
		}
	}
	return t
}

// chance returns the probability that a user clicks an item that is shown.
func (t *tastes) chance(person, item int) float64 {
	if person >= 0 && person < people && t.likes[person][t.theme[item]] {
		return t.appeal[item]
	}
	return 0.03
}

// model returns a model built from the true themes. It recommends items of the same themes as a user's recent clicks.
func (t *tastes) model() r.Model {
	m := make(r.Model, r.Items*r.Width+r.Items+r.Steps)
	for item, theme := range t.theme {
		m[item*r.Width+theme] = 1.8
		m[r.Items*r.Width+item] = -3 + float64(3*t.appeal[item])
	}
	for step := range r.Steps {
		m[r.Items*r.Width+r.Items+step] = 0.2 * float64(step) // users without clicks get popular items
	}
	return m
}

// worse returns a model that fails validation, because it predicts a click on every item.
func worse() r.Model {
	m := make(r.Model, r.Items*r.Width+r.Items+r.Steps)
	for item := range r.Items {
		m[r.Items*r.Width+item] = 4
	}
	return m
}

func name(person int) string { return fmt.Sprintf("%c/u%d", 'A'+person%3, person) }

func number(user string) (person int) {
	fmt.Sscanf(user[2:], "u%d", &person)
	return person
}
