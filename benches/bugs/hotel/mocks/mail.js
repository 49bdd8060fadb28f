// A mail provider: each stored message counts as delivered.
require('./provider').provide('messages');
