# The stock of an item. A sale succeeds if, and only if, the item is in stock.
init = 0

def generate(rand):
    return {"f": rand.choice(["restock", "sell", "sell"]), "item": rand.key()}

def key(op):
    return op["item"]

def step(stock, op, result):
    if op["f"] == "restock":
        return stock + 1
    if result == True and stock == 0:
        fail("oversold: the stock is 0")
    if result == False and stock > 0:
        fail("refused, but the stock is", stock)
    return max(stock - 1, 0)
