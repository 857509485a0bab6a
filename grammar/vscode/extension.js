// Starts `weir lsp` for the scripts that are open, and `weir dap` to debug one.
const vscode = require("vscode");
const { LanguageClient } = require("vscode-languageclient/node");

let client;

const adapters = {
  createDebugAdapterDescriptor: ({ workspaceFolder }) =>
    new vscode.DebugAdapterExecutable(vscode.workspace.getConfiguration("weir").get("path"), ["dap"], {
      cwd: workspaceFolder?.uri.fsPath,
    }),
};

// Without a launch.json, F5 debugs the open file.
const configurations = {
  resolveDebugConfiguration: (_, given) =>
    given.type ? given : { ...given, type: "weir", request: "launch", name: "Debug the script", program: "${file}" },
};

exports.activate = (context) => {
  context.subscriptions.push(
    vscode.debug.registerDebugAdapterDescriptorFactory("weir", adapters),
    vscode.debug.registerDebugConfigurationProvider("weir", configurations),
  );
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
