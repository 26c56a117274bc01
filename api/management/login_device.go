package management

// LoginPage is the console's page that confirms a code.
const LoginPage = "/ui/login"
