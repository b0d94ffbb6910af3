package recommender

import "math/bits"

// A Table is a popularity table: the number of clicks on each item.
type Table []int

func (t Table) count(item int) int {
	if item < len(t) {
		return t[item]
	}
	return 0
}

// step returns an item's popularity level. The level increases by one each time that the number of clicks doubles, up to
// Steps-1.
func (t Table) step(item int) int { return min(Steps-1, bits.Len(uint(t.count(item)))) }

// Best is the number of top-ranked items in a recommendation.
const Best = 4

// best returns the Best items with the highest scores, highest first. In a tie, the item with the lower number wins.
func best(score func(item int) float64) []int {
	top, scores := make([]int, 0, Best+1), [Best + 1]float64{}
	for item := range Items {
		s, at := score(item), len(top)
		for at > 0 && s > scores[at-1] {
			at--
		}
		if at == Best {
			continue
		}
		top = append(top, 0)
		copy(top[at+1:], top[at:])
		copy(scores[at+1:], scores[at:])
		top[at], scores[at] = item, s
		top = top[:min(len(top), Best)]
	}
	return top
}

// rank returns the model's top-ranked items for a user with the given recent clicks. If m is nil, it returns the most
// popular items.
func rank(m Model, t Table, recent []int) []int {
	if m == nil {
		return best(func(item int) float64 { return float64(t.count(item)) })
	}
	u := m.user(recent)
	return best(func(item int) float64 { return m.score(&u, item, t.step(item)) })
}
