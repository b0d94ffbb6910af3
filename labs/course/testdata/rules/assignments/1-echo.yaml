rules:
  reply-type: {wrong: wrong-type}
  same-payload: {wrong: one-behind}
