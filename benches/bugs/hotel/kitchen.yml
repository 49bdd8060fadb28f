explore: {outside: [cards, mail]}
