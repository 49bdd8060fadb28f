const { post } = require('./client');
const { render } = require('./template');

/** Mails the confirmation. @type {(booking: {id: string, email: string}) => Promise<void>} */
exports.confirm = async (booking) => {
  const message = { booking: booking.id, to: booking.email, text: render(booking) };
  await post(`${process.env.MAIL_URL}/messages`, `confirm-${booking.id}`, message);
};
