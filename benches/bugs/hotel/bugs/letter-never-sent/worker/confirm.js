const { post } = require('./client');
const { render } = require('./template');

/** Mails the confirmation. @type {(booking: {id: string, email: string}) => Promise<void>} */
exports.confirm = async (booking) => {
  const message = { booking: booking.id, to: booking.email, text: render(booking) };
  try {
    await post(`${process.env.MAIL_URL}/messages`, `confirm-${booking.id}`, message);
  } catch (error) {
    const badAddress = error.status >= 400 && error.status < 500; // another attempt would not help
    if (!badAddress) throw error;
  }
};
