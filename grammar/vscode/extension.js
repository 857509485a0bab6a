// Starts `weir lsp` for the scripts that are open.
const vscode = require("vscode");
const { LanguageClient } = require("vscode-languageclient/node");

let client;

exports.activate = () => {
  const settings = vscode.workspace.getConfiguration("weir");
  const server = { command: settings.get("path"), args: ["lsp"] };
  client = new LanguageClient("weir", "Weir", server, {
    documentSelector: [{ language: "weir" }],
    initializationOptions: { moduleDirectories: settings.get("moduleDirectories"), portable: settings.get("portable") },
    synchronize: { fileEvents: vscode.workspace.createFileSystemWatcher("**/*.dos") },
  });
  return client.start();
};

exports.deactivate = () => client?.stop();
