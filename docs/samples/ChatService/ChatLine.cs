namespace ChatService;

/// <summary>One line of the chat, as the service's callers see it.</summary>
/// <param name="From">The first characters of the author's peer id.</param>
/// <param name="Text">The message text.</param>
/// <param name="Network">The network in which it was sent, which may differ from this service's current one.</param>
internal sealed record ChatLine(string From, string Text, string Network);

/// <summary>A request to send a chat line.</summary>
/// <param name="Text">At least one character that is not white space.</param>
internal sealed record ChatRequest(string Text);
