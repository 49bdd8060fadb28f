explore: {outside: [provider, partner]}
